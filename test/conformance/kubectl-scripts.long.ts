/**
 * Kubernetes' shell scripts that test kubectl against a server (`test/cmd`).
 *
 *     scripts/test --long conformance/kubectl-scripts [PATTERN]
 */
import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { build, built, go } from './programs.ts'

/** What fails, by a pattern over the script's line or the name of a function that ends early, and why. */
const excused: [RegExp, string][] = [
  [
    /^(core.sh:1584|get.sh:450|node-management.sh:(85|129)|debug.sh:(136|227|307|440|473|551|642))$/,
    'the server is a node too',
  ],
  [/^storage.sh:(96|112|113|118)$/, 'there is a storage class'],
  [/^apply.sh:377$/, "there are Skein's own CRDs"],
  [/^(save-config.sh:6[02]|apply.sh:46[37]|generic-resources.sh:231)$/, 'their server gives pods no service account'],
  [/^generic-resources.sh:(177|18[014])$/, 'a file from the internet'],
  [/^convert.sh:/, 'the plugin kubectl-convert, which asks no server'],
  [/^run_exec_credentials_tests$/, "it wants the server to trust the scripts' authority"],
  [/^(core.sh:507|create.sh:76)$/, 'refused in other words'],
  [/^run_authorization_tests$/, 'answers to curl are indented only with ?pretty'],
  [/^discovery.sh:(299|301)$/, "OpenAPI's parameters have no descriptions here"],
]

const copied = ['hack', 'test/cmd', 'test/fixtures', 'test/e2e/testing-manifests', 'third_party/forked/shell2junit']
const hours = 3600_000
let lab: Lab | undefined
afterAll(() => lab?.close(), 600_000)

/** They write beside themselves, and know their administrator by a token of a file. */
async function copyScripts(root: string, token: string): Promise<void> {
  const upstream = (await go('list', '-m', '-f', '{{.Dir}}', 'k8s.io/kubernetes')).trim()
  mkdirSync(join(root, '_output/bin'), { recursive: true })
  await output(['env', '-C', upstream, 'cp', '-r', '--parents', ...copied, root])
  // Go's modules keep no modes.
  await output(['chmod', '-R', 'u+wx', root])
  symlinkSync(built.kubectl, join(root, '_output/bin/kubectl'))
  for (const name of readdirSync(join(root, 'test/cmd'))) {
    const file = Bun.file(join(root, 'test/cmd', name))
    await file.write((await file.text()).replaceAll('admin-token', token))
  }
}

/** Their server has one node, which is an object alone; nothing runs their pods. Gives an administrator's token. */
async function prepare(server: Server): Promise<string> {
  await server.kubectl(['taint', 'node', server.name, 'scripts:NoSchedule'])
  const metadata = { name: '127.0.0.1', annotations: { 'save-managers': 'true' } }
  const node = { apiVersion: 'v1', kind: 'Node', metadata, status: { capacity: { memory: '1Gi' } } }
  await server.kubectl(['create', '-f', '-'], { stdin: JSON.stringify(node) })
  await server.kubectl(['-n', 'kube-system', 'create', 'serviceaccount', 'scripts'])
  // Their server allows everybody everything.
  const rights = ['--clusterrole=cluster-admin', '--serviceaccount=kube-system:scripts', '--user=user1', '--user=bob']
  await server.kubectl(['create', 'clusterrolebinding', 'scripts', ...rights])
  return (await server.kubectl(['-n', 'kube-system', 'create', 'token', 'scripts', '--duration=12h'])).trim()
}

test(
  "Kubernetes' scripts for kubectl pass",
  async () => {
    await build()
    lab = await Lab.forTest('scripts')
    // With no network but its loopback: one script names a file on the internet.
    const server = await lab.server('s1', { images: ['busybox'], flags: ['--service-cidr', '10.0.0.0/24'] })
    await server.up()
    const token = await prepare(server)
    const root = join(server.directory, 'scripts')
    await copyScripts(root, token)
    const kubeconfig = {
      clusters: [{ name: 'local', cluster: { server: 'https://127.0.0.1:6443', 'insecure-skip-tls-verify': true } }],
      users: [{ name: 'test-admin', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'local', user: 'test-admin' } }],
      'current-context': 'test',
    }
    await Bun.write(join(root, '.kube/config'), JSON.stringify(kubeconfig))
    const authority = ['config', 'view', '--raw', '-o', 'jsonpath={.clusters[0].cluster.certificate-authority-data}']
    await Bun.write(join(root, 'apiserver.crt'), Buffer.from(await server.kubectl(authority), 'base64'))
    const log = join(cacheDirectory('conformance'), 'kubectl-scripts.log')
    await using written = await open(log, 'w')
    const env = { PATH: process.env.PATH, TERM: 'xterm', HOME: root, KUBE_JUNIT_REPORT_DIR: root, TMPDIR: root }
    await Bun.spawn(server.host.command(['bash', join(import.meta.dir, 'kubectl-scripts.sh')]), {
      cwd: root,
      env: { ...env, WANTED: process.env.SKEIN_PATTERN ?? '.' },
      stdin: 'ignore',
      stdout: written.fd,
      stderr: written.fd,
    }).exited
    const text = await Bun.file(log).text()
    const named = (pattern: RegExp) => [...text.matchAll(pattern)].map(([, name]) => name!)
    const ran = named(/^Recording: (run_\S+)/gm)
    const failed = named(/(?:Failed at|^Error when running) (\S+)$/gm)
    const why = (place: string) => excused.find(([pattern]) => pattern.test(place))?.[1]
    for (const [reason, places] of Map.groupBy(failed, why)) console.log(`${reason ?? 'FAILED'}: ${places.join(' ')}`)
    const passed = named(/(Successful)/g).length
    console.log(`${ran.length} functions: ${passed} checks passed, ${failed.length} failed; log: ${log}`)
    expect(passed).toBeGreaterThan(0)
    // If a function has failed, the scripts exit after the last function with "FAILED TESTS".
    expect(/^(Finished$|FAILED TESTS: )/m.test(text), 'the scripts ran to their end').toBe(true)
    expect(failed.filter((place) => why(place) === undefined)).toEqual([])
  },
  4 * hours,
)
