/** The demo without root: three nodes on loopback that run no pods. `--stop` removes it. */

import { existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { OpenedDashboard } from '../../agent/feature/operations/dashboard/rpc.ts'
import type { ConfigMap } from '../../api/schema/generated/types/core-v1.ts'
import { tryLockDirectory } from '../../mesh/concurrency/directory-lock.ts'
import { until } from '../../test/lab/until.ts'
import { cacheDirectory } from '../debian/fetch.ts'
import { freeAddress, RootlessNode, shellWord } from './rootless-node.ts'

const configMaps = '/api/v1/namespaces/default/configmaps'
const prices = (coffee: string): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'prices' },
  data: { coffee },
})

const step = (text: string): void => console.log(`${(performance.now() / 1000).toFixed(0).padStart(5)} s  ${text}`)
const detail = (text: string): void => console.log(text.replace(/^/gm, ' '.repeat(11)))

async function show(node: RootlessNode, ...words: string[]): Promise<void> {
  detail(`${node.name}$ skein ${words.join(' ')}\n${await node.run(...words)}`)
}

async function showPrice(nodes: RootlessNode[], expected: string): Promise<void> {
  for (const node of nodes) {
    const { data } = await node.request<ConfigMap>('GET', `${configMaps}/prices`)
    detail(`${node.name} reads coffee=${data?.coffee}`)
    if (data?.coffee !== expected) throw new Error(`${node.name} should have read coffee=${expected}`)
  }
}

/** Waits until these nodes know three voters, and agree that one of themselves leads. */
async function leaderOf(nodes: RootlessNode[]): Promise<RootlessNode> {
  let leader: RootlessNode | undefined
  await until('the cluster has three voters and a leader', async () => {
    const views = await Promise.all(nodes.map(async (node) => (await node.status())?.quorum))
    leader = nodes.find(({ name }) => views.every((view) => view?.voters.length === 3 && view.leader === name))
    return leader !== undefined
  })
  return leader!
}

async function formCluster(nodes: RootlessNode[]): Promise<void> {
  for (const node of nodes) {
    const token = node === nodes[0] ? undefined : await nodes[0]!.run('token', 'add')
    const address = await node.configure(token)
    await node.start()
    step(
      `${node.name} has ${token ? 'joined with a token' : 'created a cluster'}, and serves the Kubernetes API at https://${address}`,
    )
  }
  await until('each node has written its kubeconfig', () => nodes.every(({ kubeconfig }) => existsSync(kubeconfig)))
  step(`all three nodes are Raft voters, and ${(await leaderOf(nodes)).name} leads`)
}

async function showHistory(nodes: RootlessNode[]): Promise<void> {
  const [first, second, third] = nodes as [RootlessNode, RootlessNode, RootlessNode]
  step(`create a ConfigMap through ${first.name}, and change it by mistake through ${second.name}`)
  await first.request('POST', configMaps, prices('3.00'))
  const mistake = await second.request<ConfigMap>('PUT', `${configMaps}/prices`, prices('300'))
  await showPrice(nodes, '300')
  step('find the mistake in the history, and undo it')
  await show(third, 'log', 'configmap/prices')
  await show(third, 'undo', mistake.metadata!.resourceVersion!, '--yes')
}

async function showFailover(nodes: RootlessNode[]): Promise<void> {
  const leader = await leaderOf(nodes)
  const survivors = nodes.filter((node) => node !== leader)
  step(`kill the leader, ${leader.name}, with SIGKILL`)
  const killedMs = performance.now()
  leader.kill()
  const successor = await leaderOf(survivors)
  await showPrice(survivors, '3.00')
  await successor.request('PUT', `${configMaps}/prices`, prices('3.20'))
  step(
    `${successor.name} leads, and has confirmed a new price ${((performance.now() - killedMs) / 1000).toFixed(1)} s after the kill`,
  )
  await leader.start()
  await leaderOf(nodes)
  step(`${leader.name} has restarted and caught up`)
  await showPrice(nodes, '3.20')
}

async function showNextSteps(node: RootlessNode): Promise<void> {
  const { links }: OpenedDashboard = JSON.parse(
    await node.run('dashboard', '--listen', await freeAddress(), '--output', 'json'),
  )
  const skein = shellWord(node.command)
  console.log(`
The cluster keeps running. This link to its dashboard works once, within five minutes:
  ${links[0]}

Show the status:      ${skein} status
Get a new link:       ${skein} dashboard
If you have kubectl:  kubectl --kubeconfig ${shellWord(node.kubeconfig)} get configmaps
Remove the demo:      scripts/quickstart --stop

No pod runs in this cluster: kubectl lists its Nodes as NotReady, and new pods stay Pending.
For the full demo, with containers, NAT and a cut line, run sudo scripts/quickstart on a host or in a virtual machine.`)
}

async function main(isStop: boolean): Promise<void> {
  process.umask(0o077)
  mkdirSync(cacheDirectory('rootless'), { recursive: true })
  const directory = realpathSync(cacheDirectory('rootless'))
  using lock = tryLockDirectory(directory)
  if (!lock) throw new Error('another scripts/quickstart is running: wait for it, or press Ctrl-C there')
  const nodes = [1, 2, 3].map((number) => new RootlessNode(directory, `node-${number}`))
  const killAll = (): void => {
    for (const node of nodes) node.kill()
  }
  if (existsSync(nodes[0]!.command)) console.log('Removing the cluster of the last demo without root.')
  killAll()
  for (const { name } of nodes) rmSync(join(directory, name), { recursive: true, force: true })
  if (isStop) return

  const abandon = (): void => {
    killAll()
    console.error(`The demo's nodes are stopped. Their logs are in ${directory}.`)
  }
  process.on('exit', abandon)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))
  console.log(
    'Containers need root and its capabilities, so no pod runs in this demo.\nIt starts three real nodes on loopback, with --disable-worker.',
  )
  await formCluster(nodes)
  await showHistory(nodes)
  await showFailover(nodes)
  await showNextSteps(nodes[0]!)
  process.off('exit', abandon)
}

const given = process.argv.slice(2).join(' ')
if (given !== '' && given !== '--stop') {
  console.error('usage: scripts/quickstart [--stop]')
  process.exit(2)
}
await main(given === '--stop').catch((error: Error) => {
  console.error(`The demo has failed: ${error.message}`)
  process.exit(1)
})
