import { join } from 'node:path'
import type { Host } from '../../lab/host.ts'
import { processUse } from '../../lab/process-use.ts'

/** API servers that are measured, with what a client needs to get in. */
export interface Contender {
  name: string
  /** Where the load comes from. */
  host: Host
  /** Of the server that is asked; it is on loopback there. */
  base: string
  /** For files of the loads; has `ca.pem`, and an administrator's `client.pem` and `client.key`. */
  directory: string
  /** Of a service account that may do everything. */
  token: string
  /** The processes of each server. */
  pids: number[][]
  stop(): Promise<void>
}

export type Access = Pick<Contender, 'host' | 'base' | 'directory'>

/** As the administrator, by client certificate. */
export function kubectl({ host, base, directory }: Access, args: string[], stdin?: string): Promise<string> {
  const files = { 'certificate-authority': 'ca.pem', 'client-certificate': 'client.pem', 'client-key': 'client.key' }
  const flags = Object.entries(files).map(([flag, file]) => `--${flag}=${join(directory, file)}`)
  return host.output(['kubectl', '--kubeconfig=/dev/null', `--server=${base}`, ...flags, ...args], { stdin })
}

/** Makes the service account of the loads, and gives its token. */
export async function signIn(access: Access): Promise<string> {
  await kubectl(access, ['create', 'serviceaccount', 'bench'])
  const rights = ['--clusterrole=cluster-admin', '--serviceaccount=default:bench']
  await kubectl(access, ['create', 'clusterrolebinding', 'bench', ...rights])
  return (await kubectl(access, ['create', 'token', 'bench', '--duration=6h'])).trim()
}

const sum = (numbers: number[]) => numbers.reduce((all, one) => all + one, 0)

/** Of all its processes so far. */
export const cpuSeconds = ({ pids }: Contender) => sum(pids.flat().map((pid) => processUse(pid).cpuSeconds))

/** Of its largest server. */
export const residentMb = ({ pids }: Contender) =>
  Math.max(...pids.map((server) => sum(server.map((pid) => processUse(pid).rssMb))))
