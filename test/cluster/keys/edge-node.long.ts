/** Key rotation with an edge node. */
import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { Lab } from '../../lab/lab.ts'
import { manifest, scriptPod } from '../../lab/script-pod.ts'
import { untilEqual } from '../../lab/until.ts'
import { keyIdOf, keyringOf, keyringPath, saveCa, statusOf } from './key-lab.ts'

setDefaultTimeout(400_000)

const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
let lab: Lab
beforeEach(async () => {
  lab = await Lab.forTest('keys')
})
afterEach(() => lab.close())

test("an edge node's pods get new tokens, and a quarantined edge node can be admitted", async () => {
  const [peer, edge] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  await peer.up()
  const [ca, since] = [await saveCa(peer), new Date().toISOString()]
  await edge.start(['--join', await peer.token('--edge')])
  await edge.ready()
  const pod = scriptPod('till', 'sleep 100000', { mounts: [], nodeName: 's2', tolerations: [{ operator: 'Exists' }] })
  await peer.kubectl(['apply', '-f', '-'], { stdin: manifest(pod) })
  const token = () => peer.kubectl(['exec', 'till', '--', 'cat', '/var/run/secrets/kubernetes.io/serviceaccount/token'])
  const expectCurrentToken = async () => {
    const { id } = (await keyringOf(peer)).serviceAccountKeys[0]!
    await untilEqual("the pod's token", () => token().then(keyIdOf, String), id)
    expect(await statusOf(edge, ca, await token())).toBe('200')
  }
  await expectCurrentToken()
  await peer.ask('keys', 'rotate')
  await expectCurrentToken()
  expect(await peer.ask('keys', 'rotate', '--exposed', '--since', since, '--retire-after', '0s')).toMatch(
    /s2 +quarantined/,
  )
  expect(await statusOf(edge, ca, 'none')).toStartWith('curl')
  await peer.ask('keys', 'admit', 's2')
  await expectCurrentToken()
  expect(await Bun.file(keyringPath(edge)).exists()).toBe(false)
})
