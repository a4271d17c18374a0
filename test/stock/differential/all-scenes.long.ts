/** After you add or change a scene, set SKEIN_RECORD=1 to record the kubelet's results again. */
import { expect, test } from 'bun:test'
import { testInNamespace } from '../../../agent/worker/test/namespace.ts'
import { optimisedProgram } from '../../conformance/programs.ts'
import { makeImages } from '../../fixtures/images/make.ts'
import { kubeletResults, skeinResults } from './differences.ts'
import { play } from './play.ts'
import { allScenes } from './scenes/all.ts'

const kubelet = await optimisedProgram('kubelet')
const fetch = () => makeImages(['busybox'])

testInNamespace('all scenes, each observed until it is quiet', import.meta.path, { fetch }, () => {
  test('the kubelet does what is recorded', async () => {
    const results = await play(allScenes, { kubelet })
    if (!process.env.SKEIN_RECORD) return expect(results).toEqual(kubeletResults)
    await Bun.write(`${import.meta.dir}/kubelet.json`, `${JSON.stringify(results, undefined, 2)}\n`)
  })

  test('the worker differs only as listed', async () => {
    expect(await play(allScenes, {})).toEqual(skeinResults)
  })
})
