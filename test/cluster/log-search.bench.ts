/**
 * Searches 1 GB of logs that deleted pods wrote on three nodes: the time to the first line, and the memory that an agent gains.
 *
 *     scripts/bench log-search [--megabytes 1000]
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { Lab } from '../lab/lab.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

const { values } = parseArgs({ options: { megabytes: { type: 'string', default: '1000' } } })
/** With the default rotation a container keeps 50 MiB, so each pod's oldest files are kept while it runs. */
const podsPerNode = 3
const linesPerRepeat = 20_000
/** About 250 bytes in the file, with fields that vary as an access log's do. */
const accessLog = String.raw`BEGIN { srand(); for (i = 0; i < ${linesPerRepeat}; i++) printf "{\"level\":\"info\",\"client\":\"10.%d.%d.%d\",\"method\":\"GET\",\"path\":\"/api/orders/%d\",\"status\":200,\"ms\":%d,\"trace\":\"%08x%08x\",\"agent\":\"Mozilla/5.0 (X11; Linux x86_64) Till/4.2\",\"msg\":\"request served\"}\n", rand()*256, rand()*256, rand()*256, rand()*1e6, rand()*900, rand()*2e9, rand()*2e9 }`
const repeats = Math.ceil((Number(values.megabytes) * 1e6) / (3 * podsPerNode * linesPerRepeat * 245))
/** The repeated part is far longer than a compressed block, so it does not compress better than new lines would. */
const script = `echo Payment declined; awk '${accessLog}' >/tmp/lines; for i in $(seq ${repeats}); do cat /tmp/lines; sleep 0.7; done`

const memoryMb = ({ pid }: Server, field: 'VmRSS' | 'VmHWM'): number =>
  Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) * 1.024e-3

async function search(server: Server, words: string[]): Promise<{ firstSeconds: number; lines: number; said: string }> {
  const startMs = performance.now()
  const command = server.host.command([server.executable, 'logs', '--data-dir', server.dataDirectory, ...words])
  await using child = Bun.spawn(command, { stderr: 'pipe' })
  let [firstMs, lines] = [0, 0]
  for await (const chunk of child.stdout) {
    firstMs ||= performance.now()
    lines += chunk.filter((byte) => byte === 0x0a).length
  }
  const said = await child.stderr.text()
  if ((await child.exited) !== 0) throw new Error(said)
  return { firstSeconds: ((firstMs || performance.now()) - startMs) / 1000, lines, said }
}

async function fill(servers: Server[]): Promise<void> {
  const [first] = servers as [Server]
  const pods = servers.flatMap(({ name: nodeName }) =>
    Array.from({ length: podsPerNode }, (_, index) =>
      scriptPod(`${nodeName}-${index}`, script, { mounts: [], nodeName, restartPolicy: 'Never' }),
    ),
  )
  await first.kubectl(['create', '-f', '-'], { stdin: manifest(...pods) })
  await first.kubectl(['wait', 'pods', '--all', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=280s'], {
    timeoutMs: 300_000,
  })
  await first.kubectl(['delete', 'pods', '--all'])
  const keptFiles = () =>
    servers.flatMap(({ dataDirectory }) => [
      ...new Bun.Glob('worker/kept-logs/*/*.zst').scanSync({ cwd: dataDirectory, absolute: true }),
    ])
  await until('the logs are kept', () => servers.every(({ dataDirectory }) => isEmpty(`${dataDirectory}/worker/logs`)))
  const totalMb = (sizeOf: (path: string) => number) => keptFiles().reduce((sum, path) => sum + sizeOf(path) / 1e6, 0)
  const [logsMb, diskMb] = [totalMb((path) => Number(path.split('.').at(-2))), totalMb((path) => Bun.file(path).size)]
  console.log(`${logsMb.toFixed(0)} MB of logs in ${keptFiles().length} files take ${diskMb.toFixed(0)} MB`)
}

const isEmpty = (directory: string): boolean => readdirSync(directory).length === 0

const lab = await Lab.forTest('logs')
try {
  const equipment = { images: ['busybox' as const], flags: ['--dht', 'none'] }
  const servers: Server[] = []
  for (const number of [1, 2, 3]) servers.push(await lab.publicServer(`s${number}`, number, equipment))
  const [first, ...others] = servers as [Server, ...Server[]]
  await first.up()
  await Promise.all(others.map(async (server) => server.up(['--join', await first.token()])))
  await fill(servers)
  // Memory that the agents still hold from the pods' deletion would hide what a search needs.
  await Bun.sleep(20_000)
  const before = servers.map((server) => memoryMb(server, 'VmRSS'))
  // Resets the peak.
  for (const { pid } of servers) writeFileSync(`/proc/${pid}/clear_refs`, '5')
  const addedMb = () => Math.max(...servers.map((server, index) => memoryMb(server, 'VmHWM') - before[index]!))
  const measure = async (name: string, words: string[], expectedLines: number): Promise<number> => {
    const { firstSeconds, lines, said } = await search(first, words)
    if (lines !== expectedLines) throw new Error(`${name}: ${lines} lines instead of ${expectedLines}: ${said}`)
    console.log(`${name.padEnd(44)}${firstSeconds.toFixed(2)} s, peak so far +${addedMb().toFixed(0)} MB`)
    return firstSeconds
  }
  const rare: number[] = []
  for (let run = 0; run < 3; run++)
    rare.push(await measure("only each pod's oldest line matches", ['--grep', 'payment declined'], 3 * podsPerNode))
  const common = await measure('every line matches', ['--grep', 'request served'], 1000)
  const figures = `first line ${Math.max(...rare).toFixed(2)} s, of a common text ${common.toFixed(2)} s, added memory ${addedMb().toFixed(0)} MB`
  await measure("only each line's stream matches", ['--grep', 'stdout'], 0)
  const many = await Promise.all(Array.from({ length: 8 }, () => search(first, ['--tail', '5000'])))
  const slowest = Math.max(...many.map(({ firstSeconds }) => firstSeconds))
  console.log(
    `${'eight of the largest results at once'.padEnd(44)}${slowest.toFixed(2)} s, peak so far +${addedMb().toFixed(0)} MB`,
  )
  console.log(`log-search: ${figures}`)
} finally {
  await lab.close()
}
process.exit(0)
