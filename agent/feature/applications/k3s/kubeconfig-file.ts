import { X509Certificate } from 'node:crypto'
import { mkdir, readFile, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { parse } from 'yaml'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { readPrivateFile, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import { createKubeconfig, type KubeconfigRequest } from '../../../cluster/certificate/kubeconfig.ts'

export interface KubeconfigFile {
  file: string
  mode?: number
  group?: string
}

/** Writes the file. Its certificate is kept for two thirds of its lifetime, so that restarts do not issue more of them. */
export async function writeKubeconfig(
  { file, mode = 0o600, group }: KubeconfigFile,
  request: KubeconfigRequest,
): Promise<void> {
  const gid = group === undefined ? undefined : await groupId(group)
  await mkdir(dirname(file), { recursive: true, mode: 0o755 })
  // Any problem other than a missing file fails the write below.
  const old = await stat(file).catch(() => undefined)
  if (old?.isFile() === false) throw new Error(`${file} is not a regular file`)
  const stored = old ? await readFile(file, 'utf8') : ''
  const text = isCurrent(stored, request) ? stored : await createKubeconfig(request)
  const owner = { uid: old?.uid ?? process.getuid!(), gid: gid ?? process.getgid!() }
  await writeAtomically(file, text, { mode, owner, sync: 'content' })
}

/** For a file that only root reads. It is written only if necessary, which includes a revoked certificate. */
export async function refreshKubeconfig(
  file: string,
  request: KubeconfigRequest,
  accepts: (pem: string) => boolean,
): Promise<void> {
  if (!isCurrent((await readPrivateFile(file)) ?? '', request, accepts))
    await writePrivateFile(file, await createKubeconfig(request))
}

function isCurrent(
  text: string,
  { server, siteServer, authority, nowMs, lifetimeMs }: KubeconfigRequest,
  accepts = (_pem: string) => true,
): boolean {
  try {
    const { users, clusters } = parse(text, { logLevel: 'silent' })
    const certificate = new X509Certificate(Buffer.from(users[0].user['client-certificate-data'], 'base64'))
    return (
      clusters[0].cluster.server === server &&
      (siteServer === undefined || clusters[1].cluster.server === siteServer) &&
      accepts(certificate.toString()) &&
      certificate.verify(new X509Certificate(authority.certificatePem).publicKey) &&
      Date.parse(certificate.validTo) - nowMs > lifetimeMs / 3
    )
  } catch {
    // A damaged file is replaced.
    return false
  }
}

async function groupId(group: string): Promise<number> {
  if (/^\d{1,10}$/.test(group)) return Number(group)
  const entry = (await readFile('/etc/group', 'utf8')).split('\n').find((line) => line.startsWith(`${group}:`))
  if (entry === undefined) throw new Error(`/etc/group has no group ${group}: create it, or give its number`)
  return Number(entry.split(':')[2])
}
