import { expect, test } from 'bun:test'
import { testInNamespace } from '../../../agent/worker/test/namespace.ts'
import { makeImages } from '../../fixtures/images/make.ts'
import { kubeletResults, skeinResults } from './differences.ts'
import { play } from './play.ts'
import { allScenes, quickScenes } from './scenes/all.ts'

const fetch = () => makeImages(['busybox'])

testInNamespace(
  "the worker's error paths, compared with a recording of the kubelet",
  import.meta.path,
  { fetch },
  () => {
    test('every scene is recorded', () => {
      expect(Object.keys(kubeletResults).sort()).toEqual(allScenes.flatMap(Object.keys).sort())
    })

    test('the quick scenes differ only as listed', async () => {
      const expected = Object.fromEntries(Object.keys(quickScenes).map((title) => [title, skeinResults[title]!]))
      expect(await play([quickScenes], { expected })).toEqual(expected)
    })
  },
)
