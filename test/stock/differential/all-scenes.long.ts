import { expect, test } from 'bun:test'
import { testInNamespace } from '../../../agent/worker/test/namespace.ts'
import { makeImages } from '../../fixtures/images/make.ts'
import { skeinResults } from './differences.ts'
import { play } from './play.ts'
import { allScenes } from './scenes/all.ts'

testInNamespace(
  'all scenes, compared with the kubelet',
  import.meta.path,
  { fetch: () => makeImages(['busybox']) },
  () => {
    test('the worker differs only as listed, also after each state has lasted for a while', async () => {
      expect(await play(allScenes, { expected: skeinResults, quietMs: 5000 })).toEqual(skeinResults)
    })
  },
)
