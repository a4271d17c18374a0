import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCa, issueCertificate } from '../../../mesh/identity/certificate.ts'
import { optimisedProgram } from '../../conformance/programs.ts'
import { Host } from '../../lab/host.ts'
import { until } from '../../lab/until.ts'
import { etcdClientUrl, etcdCommands } from '../../store-bench/etcd.ts'
import { type Contender, kubectl, signIn } from './contender.ts'

const firstPort = 6443
const lifetimeMs = 24 * 3600_000

/**
 * So many kube-apiservers, each with a member of etcd; without controllers and audit log, which Skein's nodes have.
 *
 * @param programs A directory with `kube-apiserver` and `etcd`. By default, kube-apiserver is built with Go.
 */
export async function startUpstreamServers(count: number, programs?: string): Promise<Contender> {
  const program = programs ? join(programs, 'kube-apiserver') : await optimisedProgram('kube-apiserver')
  const directory = mkdtempSync(join(tmpdir(), 'skein-bench-upstream-'))
  const members = etcdCommands(directory, count, programs && join(programs, 'etcd'))
  await writeCertificates(directory)
  const host = await Host.create(`skein-upstream-${process.pid}`)
  const servers = members.map((etcd, number) =>
    [etcd, [program, ...apiServerFlags(directory, number)]].map((command) =>
      Bun.spawn(host.command(command), { stdio: ['ignore', 'ignore', 'ignore'] }),
    ),
  )
  const stop = async () => {
    for (const child of servers.flat()) child.kill('SIGKILL')
    await Promise.all(servers.flat().map(({ exited }) => exited))
    await host.remove()
    rmSync(directory, { recursive: true, force: true })
  }
  try {
    const access = { host, base: `https://127.0.0.1:${firstPort}`, directory }
    const isReady = async () => (await kubectl(access, ['get', '--raw', '/readyz']).catch(() => '')) === 'ok'
    await until('kube-apiserver is ready', isReady)
    const pids = servers.map((children) => children.map(({ pid }) => pid))
    return { ...access, name: 'upstream', pids, token: await signIn(access), stop }
  } catch (error) {
    await stop()
    throw error
  }
}

export async function writeCertificates(directory: string): Promise<void> {
  const dates = { nowMs: Date.now(), lifetimeMs }
  const ca = await createCa('bench', dates.nowMs, lifetimeMs)
  const [server, client] = await Promise.all([
    issueCertificate(ca, { ...dates, commonName: 'server', addresses: ['127.0.0.1'], uses: ['server'] }),
    issueCertificate(ca, { ...dates, commonName: 'admin', organizations: ['system:masters'], uses: ['client'] }),
  ])
  for (const [name, { certificatePem, keyPem }] of Object.entries({ ca, server, client })) {
    await Bun.write(join(directory, `${name}.pem`), certificatePem)
    await Bun.write(join(directory, `${name}.key`), keyPem)
  }
}

export function apiServerFlags(directory: string, number: number): string[] {
  const flags = {
    'etcd-servers': etcdClientUrl(number),
    'secure-port': firstPort + number,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'endpoint-reconciler-type': 'none',
    'authorization-mode': 'RBAC',
    'service-cluster-ip-range': '10.43.0.0/16',
    'client-ca-file': join(directory, 'ca.pem'),
    'tls-cert-file': join(directory, 'server.pem'),
    'tls-private-key-file': join(directory, 'server.key'),
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': join(directory, 'server.pem'),
    'service-account-signing-key-file': join(directory, 'server.key'),
  }
  return Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
}
