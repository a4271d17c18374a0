import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import type { NodeProgress } from '../../agent/feature/operations/upgrade/node-settings/rpc.ts'
import { readStored } from '../../agent/feature/operations/upgrade/node-settings/stored.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { Lab } from '../lab/lab.ts'
import { until, untilEqual } from '../lab/until.ts'

test('settings reach voters and an edge node, through a power cut and a killed supervisor', async () => {
  const lab = await Lab.forTest('settings-mixed')
  try {
    const equipment = { images: [] }
    const first = await lab.publicServer('first', 1, equipment)
    const second = await lab.publicServer('second', 2, equipment)
    const third = await lab.publicServer('third', 3, equipment)
    const edge = await lab.publicServer('edge', 4, equipment)
    await first.up()
    const short = ['--from-literal=healthTimeout=90s', '--from-literal=minHealthy=30s']
    await first.kubectl(['-n', 'kube-system', 'create', 'configmap', 'skein-node-settings', ...short])
    for (const server of [second, third]) await server.start(['--join', await first.token()])
    await edge.start(['--join', await first.token('--edge')])
    for (const server of [second, third, edge]) await server.ready()
    await until('three voters', async () => (await first.status())?.quorum?.voters.length === 3)

    await first.ask('node', 'set', '--site', 'later', 'max-pods=20')
    await first.ask('node', 'set', '--node', 'second', 'max-pods=50')
    const fileOf = ({ dataDirectory }: typeof first) => dataDirectoryAt(dataDirectory).clusterSettings
    const isOnTrial = async (server: typeof first) => {
      const status = await server.status().catch(() => undefined)
      return status?.ready === true && status.pid !== server.pid
    }
    await until('the trial of the voter', () => isOnTrial(second), 120_000)
    await second.powerOff()
    await second.start()
    await second.ready()
    expect(await readStored(fileOf(second))).toMatchObject({ failure: { isConfirmed: false } })

    await first.ask('node', 'set', '--node', 'third', 'max-pods=50')
    const states = async () => {
      const { nodes } = JSON.parse(await first.ask('node', 'settings', '-o', 'json')) as { nodes: NodeProgress[] }
      return nodes.map(({ node, state }) => `${node} ${state}`).sort()
    }
    await untilEqual('the second trial', states, ['edge Done', 'first Done', 'second Done', 'third Done'], 300_000)

    await first.ask('node', 'set', '--node', 'edge', 'max-pods=50')
    await until('the trial of the edge node', () => isOnTrial(edge), 300_000)
    await edge.end('SIGKILL')
    await edge.start()
    await until('the second trial of the edge node', async () => (await states()).includes('edge Done'), 300_000)
    expect(await first.ask('node', 'settings', 'edge')).toMatch(/max-pods +50 +cluster, node edge/)
    expect((await second.skein(['check', '--data-dir', second.dataDirectory])).stdout).toMatch(
      /cluster settings.*max-pods/,
    )
    expect(`${(await first.status())?.remarks}`).toMatch(/node setting.*later/)

    for (const server of [first, second, third, edge]) await server.end('SIGTERM')
    await second.start()
    await until('a start without the cluster', async () =>
      /max-pods +50 +cluster/.test(await second.ask('node', 'settings', 'second').catch(() => '')),
    )
  } finally {
    await lab.close()
  }
}, 900_000)
