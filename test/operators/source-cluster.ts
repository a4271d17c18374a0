/** A cluster to import: Kubernetes' own API server and controller manager, with etcd and Helm. It has no kubelet. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { apiServerFlags, writeCertificates } from '../api-bench/comparison/upstream-servers.ts'
import { unoptimisedProgram } from '../conformance/programs.ts'
import type { Host } from '../lab/host.ts'
import { builtExecutable } from '../lab/lab.ts'
import { until } from '../lab/until.ts'
import { etcdCommands } from '../store-bench/etcd.ts'

// Built on import, because the first build takes longer than a test may.
const apiServer = await unoptimisedProgram('kube-apiserver')
const controllerManager = await unoptimisedProgram('kube-controller-manager')

const kubeconfigText = `current-context: default
contexts: [{ name: default, context: { cluster: default, user: default } }]
clusters: [{ name: default, cluster: { server: "https://127.0.0.1:6443", certificate-authority: ca.pem } }]
users: [{ name: default, user: { client-certificate: client.pem, client-key: client.key } }]`

/** The bundled Helm, which is unchanged. */
export const helm = (host: Host, kubeconfig: string, ...args: string[]): Promise<string> =>
  host.output([builtExecutable, 'helm', '--kubeconfig', kubeconfig, ...args], { env: { HOME: `${kubeconfig}-home` } })

export async function startSourceCluster(host: Host, directory: string) {
  mkdirSync(directory)
  await writeCertificates(directory)
  const [kubeconfig, policy, auditLog] = [
    join(directory, 'k3s.yaml'),
    join(directory, 'policy'),
    join(directory, 'audit'),
  ]
  await Bun.write(kubeconfig, kubeconfigText)
  await Bun.write(
    policy,
    'apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\nrules: [{ level: Metadata }]',
  )
  await using running = new AsyncDisposableStack()
  const start = (...command: string[]) =>
    running.adopt(Bun.spawn(host.command(command), { stdio: ['ignore', 'ignore', 'ignore'] }), async (child) => {
      child.kill('SIGKILL')
      await child.exited
    })
  const kubectl = (args: string[], stdin?: string) =>
    host.output(['kubectl', '--kubeconfig', kubeconfig, '--cache-dir', join(directory, 'cache'), ...args], { stdin })
  start(...etcdCommands(directory, 1)[0]!)
  start(apiServer, ...apiServerFlags(directory, 0), `--audit-policy-file=${policy}`, `--audit-log-path=${auditLog}`)
  await until(
    'kube-apiserver is ready',
    async () => (await kubectl(['get', '--raw', '/readyz']).catch(() => '')) === 'ok',
  )
  start(
    controllerManager,
    `--kubeconfig=${kubeconfig}`,
    '--leader-elect=false',
    '--secure-port=0',
    '--use-service-account-credentials',
    `--service-account-private-key-file=${directory}/server.key`,
  )
  const processes = running.move()
  return {
    kubeconfig,
    kubectl,
    /** The verb of each request that a client has sent. */
    verbsOf: (userAgent: string): string[] =>
      readFileSync(auditLog, 'utf8')
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line))
        .filter((event) => event.userAgent === userAgent)
        .map(({ verb }) => verb),
    [Symbol.asyncDispose]: () => processes.disposeAsync(),
  }
}
