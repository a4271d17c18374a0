import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import type { NodeProgress, NodeValue } from '../../agent/feature/operations/upgrade/node-settings/rpc.ts'
import { Lab } from '../lab/lab.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import { until, untilEqual } from '../lab/until.ts'

/** A firewall that passes only the mesh's usual port. */
const firewall = `table inet shop { chain out { type filter hook output priority 0
  ip daddr 51.10.0.0/24 udp sport != 6444 drop
  ip daddr 51.10.0.0/24 tcp sport != 6444 drop
}
}`

test('a setting that cuts a node off is undone without a command while its pod runs, and its correction is applied', async () => {
  const lab = await Lab.forTest('settings')
  try {
    const office = await lab.publicServer('office', 1, { images: [] })
    const shop = await lab.publicServer('shop', 2)
    await office.up(['--max-pods', '70'])
    const data = { healthTimeout: '30s', minHealthy: '30s', nodes: 'shop max-pods=110\n' }
    const metadata = { name: 'skein-node-settings', namespace: 'kube-system' }
    const apply = (changes: object) =>
      office.kubectl(['apply', '-f', '-'], {
        stdin: manifest({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { ...data, ...changes } }),
      })
    await expect(apply({ all: 'data-dir=/srv' })).rejects.toThrow('data-dir cannot be set from the cluster')
    await apply({})
    const warns = (text: string) => until(text, async () => `${(await office.status())?.remarks}`.includes(text))
    await warns('the settings for shop are not applied')
    await office.ask('node', 'unset', '--node', 'shop', 'max-pods')

    await shop.start(['--join', await office.token()])
    await shop.ready()
    const pod = scriptPod('till', 'trap exit TERM; sleep 1000 & wait', { mounts: [], nodeName: 'shop' })
    await office.kubectl(['apply', '-f', '-'], { stdin: manifest(pod) })
    await office.kubectl(['wait', '--for=condition=Ready', 'pod/till', '--timeout=120s'])
    const container = () =>
      office.kubectl(['get', 'pod', 'till', '-o', 'jsonpath={.status.containerStatuses[0].state}'])
    const before = await container()
    await shop.host.output(['nft', '-f', '-'], { stdin: firewall })

    const settings = async (...name: string[]) =>
      JSON.parse(await office.ask('node', 'settings', ...name, '-o', 'json'))
    const states = async () =>
      ((await settings()).nodes as NodeProgress[]).map(({ node, state }) => `${node} ${state}`).sort()
    await office.ask('node', 'set', '--all', 'mesh-listen=0.0.0.0:7444', 'max-pods=50')
    await untilEqual('the shop is back', states, ['office Pending', 'shop Failed'], 240_000)
    await warns('the new settings failed on shop')

    await office.ask('node', 'unset', '--all', 'mesh-listen')
    await untilEqual('the correction is applied', states, ['office Done', 'shop Done'], 240_000)
    const maxPods = async (name: string) =>
      ((await settings(name)).values as NodeValue[]).find(({ key }) => key === 'max-pods')
    expect(await maxPods('shop')).toMatchObject({ value: '50', source: 'cluster, all nodes' })
    expect(await maxPods('office')).toMatchObject({ value: '70', source: 'flag', note: 'overrides 50 (all nodes)' })
    const capacity = () => office.kubectl(['get', 'node', 'shop', '-o', 'jsonpath={.status.capacity.pods}'])
    await until('the Node has the new capacity', async () => (await capacity()) === '50')
    expect(await container()).toBe(before)
  } finally {
    await lab.close()
  }
}, 600_000)
