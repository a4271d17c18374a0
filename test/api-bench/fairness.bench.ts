/**
 * What one runaway client costs the others: `scripts/bench fairness`, on the executable as a whole node. 500 connections list
 * without end (wrk, of the Debian package of that name), beside a program that asks for little at a steady pace.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'

/** A thousand requests of the rarest kind: of fewer, p99 is two or three accidents. */
const seconds = process.env.BENCH_SECONDS ?? '20'
const objects = 2000
const lists = {
  JSON: 'application/json',
  'a Table': 'application/json;as=Table;v=v1;g=meta.k8s.io',
  protobuf: 'application/vnd.kubernetes.protobuf',
}

type Figures = Record<'get' | 'create' | 'list', { p50: number; p99: number; count: number }> & { refused: number }

const base = 'https://127.0.0.1:6443'

async function steady(server: Server, caFile: string, token: string): Promise<Figures> {
  const program = join(import.meta.dir, 'steady-client.ts')
  return JSON.parse(await server.host.output([process.execPath, program, base, caFile, token, seconds])) as Figures
}

/** How long the server's main thread has computed, and waited for a processor, in ms. */
function loopTimes(server: Server): [number, number] {
  const [ranNs, waitedNs] = readFileSync(`/proc/${server.pid}/task/${server.pid}/schedstat`, 'utf8').split(' ')
  return [Number(ranNs) / 1e6, Number(waitedNs) / 1e6]
}

/** Says too what the loop did: where it waits for a processor, the figures are those of the machine. */
async function measured(server: Server, name: string, caFile: string, token: string): Promise<Figures> {
  const begin = performance.now()
  const [ranBefore, waitedBefore] = loopTimes(server)
  const figures = await steady(server, caFile, token)
  const [ran, waited] = loopTimes(server)
  const share = (ms: number) => `${((100 * ms) / (performance.now() - begin)).toFixed(0)} %`
  const loop = `the loop computes ${share(ran - ranBefore)}, waits for a processor ${share(waited - waitedBefore)}`
  console.log(`${name}: ${shown(figures)}; ${loop}`)
  return figures
}

/** Runs until it is ended; as another machine would, it leaves the processor to the others. */
function runaway(server: Server, token: string, accept: string) {
  const headers = ['-H', `Authorization: Bearer ${token}`, '-H', `Accept: ${accept}`]
  const wrk = ['wrk', '-t1', '-c500', '-d10m', '--timeout', '60s', ...headers]
  const command = ['nice', '-n', '19', ...wrk, `${base}/api/v1/namespaces/many/configmaps`]
  const silent = { stdin: 'ignore', stdout: 'ignore', stderr: 'inherit' } as const
  const load = Bun.spawn(server.host.command(command), { ...silent, detached: true })
  // Where sessions share the processors, a process is nice to its own session alone: the session has to be nice as well.
  const ofSession = `/proc/${load.pid}/autogroup`
  if (existsSync(ofSession)) writeFileSync(ofSession, '19')
  return load
}

/** Until hundreds wait: to connect takes them seconds. */
async function crowded(server: Server): Promise<void> {
  const page = '/debug/api_priority_and_fairness/dump_priority_levels'
  for (;;) {
    const cells = /^workload-low, .*$/m.exec(await server.kubectl(['get', '--raw', page]))?.[0].split(/, */)
    if (Number(cells?.[4]) >= 200) return
    await Bun.sleep(200)
  }
}

async function prepare(server: Server) {
  const tokens: string[] = []
  for (const name of ['runaway', 'steady']) {
    await server.kubectl(['create', 'serviceaccount', name])
    const binding = ['create', 'clusterrolebinding', name, '--clusterrole=cluster-admin']
    await server.kubectl([...binding, `--serviceaccount=default:${name}`])
    tokens.push((await server.kubectl(['create', 'token', name])).trim())
  }
  await server.kubectl(['create', 'namespace', 'many'])
  const caFile = join(server.directory, 'ca.pem')
  const view = ['config', 'view', '--raw', '-o', 'jsonpath={.clusters[0].cluster.certificate-authority-data}']
  await Bun.write(caFile, Buffer.from(await server.kubectl(view), 'base64'))
  const program = join(import.meta.dir, 'many-objects.ts')
  const all = `${base}/api/v1/namespaces/many/configmaps`
  await server.host.output([process.execPath, program, all, caFile, tokens[0]!, String(objects)])
  return { tokens, caFile }
}

const shown = ({ get, create, list, refused }: Figures) =>
  Object.entries({ GET: get, create, list })
    .map(([name, { p50, p99 }]) => `${name} p50 ${p50.toFixed(1)}, p99 ${p99.toFixed(1)} ms`)
    .join('; ') + (refused > 0 ? `; ${refused} refused` : '')

const lab = await Lab.forTest('fairness')
try {
  const server = await lab.server('server-1')
  await server.up()
  const { tokens, caFile } = await prepare(server)
  const [ofRunaway, ofOthers] = tokens as [string, string]
  const alone = await measured(server, 'without it', caFile, ofOthers)
  const ratios: string[] = []
  for (const [name, accept] of Object.entries(lists)) {
    const load = runaway(server, ofRunaway, accept)
    await crowded(server)
    const title = `beside 500 connections that list ${objects} objects as ${name}`
    const beside = await measured(server, title, caFile, ofOthers)
    load.kill()
    await load.exited
    const worst = Math.max(...(['get', 'create', 'list'] as const).map((kind) => beside[kind].p99 / alone[kind].p99))
    ratios.push(`${name} ${worst.toFixed(1)}`)
  }
  console.log(`fairness: p99 beside it, times that without it: ${ratios.join(', ')}`)
} finally {
  await lab.close()
}
process.exit(0)
