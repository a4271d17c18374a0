/** OpenTelemetry's collector of files on a node's logs. Needs Go. */

import { afterAll, expect, test } from 'bun:test'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'

/** Other nodes of this machine have their logs in the same folder. */
const namespace = `logs-${process.pid}`
const numbers = (count: number) => Array.from({ length: count }, (_, index) => `${index + 1}`)
const padding = 'x'.repeat(1000)

/** Each pod's script, and the lines of each of its runs. */
const writers: Record<string, [string, ...string[][]]> = {
  brief: ['echo done', ['done']],
  streams: ['seq 1 2 999; seq 2 2 1000 >&2', numbers(1000)],
  long: ["head -c 100000 /dev/zero | tr '\\0' y; echo", ['y'.repeat(100_000)]],
  crashes: ['seq 50; [ -e /own/again ] || { touch /own/again; exit 1; }', numbers(50), numbers(50)],
  rotated: [
    `for i in $(seq 0 59); do seq $((i * 500 + 1)) $((i * 500 + 500)) | sed 's/$/${padding}/'; sleep 1; done`,
    numbers(30_000).map((number) => number + padding),
  ],
}

let lab: Lab
let collector: Bun.Subprocess | undefined

afterAll(async () => {
  collector?.kill()
  await lab?.close()
}, 300_000)

test('a collector finds every line of every pod once, and kubectl logs reads over rotations', async () => {
  const program = join(cacheDirectory('monitoring'), 'collector')
  const build = [
    'go',
    '-C',
    join(import.meta.dir, 'collector'),
    'build',
    unoptimised,
    '-ldflags',
    '-s -w',
    '-o',
    program,
  ]
  await output(build, { env: { CGO_ENABLED: '0' }, timeoutMs: 3000_000 })
  lab = await Lab.forTest('logs')
  const server = await lab.server('own', { flags: ['--dht', 'none'], images: ['busybox'] })
  await server.up()
  const file = join(server.directory, 'collected')
  const pattern = `/var/log/pods/${namespace}_*/*/*.log`
  collector = Bun.spawn(server.host.command([program, pattern]), { stdout: Bun.file(file) })
  const kubectl = (args: string[], stdin?: string) =>
    server.kubectl(['-n', namespace, ...args], { stdin, timeoutMs: 620_000 })
  await kubectl(['create', 'namespace', namespace])
  await kubectl(['wait', '--for=create', 'serviceaccount/default', '--timeout=100s'])
  const own = { mounts: [{ name: 'own', mountPath: '/own' }], volumes: [{ name: 'own', emptyDir: {} }] }
  const pods = Object.entries(writers).map(([name, [script]]) =>
    scriptPod(name, script, { ...own, restartPolicy: 'OnFailure' }),
  )
  await kubectl(['create', '-f', '-'], manifest(...pods))
  await kubectl(['wait', 'pods', '--all', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=600s'])

  const wanted = Object.entries(writers).flatMap(([pod, [, ...runs]]) =>
    runs.flatMap((lines, run) => lines.map((line) => `${pod} main ${run} ${line}`)),
  )
  await until('all is collected', () => Bun.file(file).size > wanted.reduce((sum, line) => sum + line.length + 1, -1))
  const found = (await Bun.file(file).text()).trimEnd().split('\n')
  expect([found.length, new Set(wanted).difference(new Set(found)).size]).toEqual([wanted.length, 0])
  const folder = readdirSync('/var/log/pods').find((name) => name.startsWith(`${namespace}_rotated_`))
  const files = readdirSync(`/var/log/pods/${folder}/main`)
  expect(files.length).toBeGreaterThan(1)
  expect((await kubectl(['logs', 'rotated'])) === `${writers.rotated![1]!.join('\n')}\n`).toBe(true)
  console.log(`${found.length} lines of ${pods.length} pods, one of them in ${files.length} files`)
}, 3600_000)
