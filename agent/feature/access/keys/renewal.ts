/** Replaces the certificate with which the command itself reaches the cluster. */
import { X509Certificate } from 'node:crypto'
import { type ClientCertificate, clientCertificateOf } from '../../../../api/auth/certificate-user.ts'
import type { EntryChoice, OwnCertificate } from '../../../framework/command/cluster-connection.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../framework/command.ts'
import { addProfileCall, removeProfileCall } from '../../network/connect/index.ts'
import { admitUserCall, kubeconfigCall, listUsersCall, maxDays, revokeCall, shortId } from '../users/index.ts'
import { reconnecting } from './follow.ts'

type Own = OwnCertificate & ClientCertificate & { id: string }

interface Renewal {
  /** By default, the expiry stays. */
  days?: number
  /** For the connections with the new certificate. */
  entry?: EntryChoice
  keepsNode?: Parameters<OwnCertificate['replace']>[1]
}

export async function ownCertificateOf({ remote }: RunningNodeFlags): Promise<Own | undefined> {
  const stored = (await remote?.connection())?.certificate
  const parsed = stored && clientCertificateOf(new X509Certificate(stored.pem).toLegacyObject())
  return parsed && { ...stored, ...parsed }
}

/** The file works after each step: the old certificate is revoked only when the new certificate is stored and accepted. */
export async function renew(
  flags: RunningNodeFlags,
  { log }: CommandContext,
  { days, entry = {}, keepsNode = () => true }: Renewal = {},
): Promise<Own> {
  const old = await ownCertificateOf(flags)
  if (!old)
    throw new CommandError(
      'this needs a kubeconfig that holds a client certificate: create one with skein user add NAME --role cluster-admin, and give it with --kubeconfig',
    )
  const remote = flags.remote!
  const { profileNodes } = await remote.connection()
  const order = {
    user: old.user.name,
    groups: old.user.groups.filter((group) => group !== 'system:authenticated'),
    days: days ?? Math.min(maxDays, Math.max(1, (old.toMs - Date.now()) / 86_400_000)),
  }
  const { text } = await (profileNodes ? askNode(flags, addProfileCall, order) : askNode(flags, kubeconfigCall, order))
  const undo = await old.replace(text, keepsNode)
  await remote.reconnect?.(entry)
  await reconnecting(flags, () => askNode(flags, listUsersCall)).catch(async ({ message }: Error) => {
    await undo()
    throw new CommandError(`${old.file} is unchanged, because the new certificate did not work: ${message}`)
  })
  try {
    await askNode(flags, revokeCall, { id: old.id })
    if (profileNodes) await askNode(flags, removeProfileCall, { id: old.id })
  } catch (error) {
    const advice = `run skein user revoke --id ${shortId(old.id)}`
    log.warn(`your previous certificate may still work (${(error as Error).message}): ${advice}`)
  }
  return (await ownCertificateOf(flags))!
}

/** Retiring the old keys ends every unrecorded certificate, which must not include the caller's. */
export async function recordOwnCertificate(flags: RunningNodeFlags): Promise<void> {
  const id = (await ownCertificateOf(flags))?.id
  if (id === undefined) return
  const { certificates } = await askNode(flags, listUsersCall)
  if (certificates.some((one) => one.id === id && one.state === 'unrecorded'))
    await askNode(flags, admitUserCall, { id })
}
