import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { decodeSecretData } from '../../../framework/settings.ts'
import type { Warning } from '../../../framework/warning.ts'
import { receiverInvalid } from './model/warnings.ts'
import { isExposed, parseReceiver, type Receiver } from './receiver.ts'
import { receiverSecrets } from './settings.ts'

const { namespace, type, prefix } = receiverSecrets

/** The receivers that Secrets stand for, and a warning for each invalid one. */
export function receiversOf(stored: readonly Secret[]): { receivers: Receiver[]; warnings: Warning[] } {
  const receivers: Receiver[] = []
  const warnings: Warning[] = []
  for (const { metadata: { name = '' } = {}, data = {} } of stored) {
    try {
      if (!name.startsWith(prefix)) throw new Error(`its name must begin with ${prefix}`)
      receivers.push(parseReceiver(name.slice(prefix.length), decodeSecretData(data)))
    } catch (error) {
      warnings.push(receiverInvalid(`${namespace}/${name}`, (error as Error).message))
    }
  }
  return { receivers, warnings }
}

/** `tls: required` is stored in a new receiver instead of being the default, which would silence existing receivers. */
export async function addReceiver(client: Client, name: string, given: Record<string, string>): Promise<void> {
  if (!/^[a-z0-9-]{1,63}$/.test(name) || name.endsWith('-')) {
    throw new AdminRefusal(`${name}: a receiver's name must consist of lower-case letters, digits and '-'`)
  }
  const { way } = parseReceiver(name, given)
  const settings = { ...given }
  if (isExposed(way)) {
    settings.tls = 'required'
    // Otherwise the mistake would show only when the first alert is lost.
    const problem = await (await import('./delivery.ts')).tlsProblem(way)
    if (problem)
      throw new AdminRefusal(
        `${way.server.host} cannot be verified (${problem}): run skein notify add with --ca-file, or with --tls optional if you trust the network`,
      )
  }
  try {
    await client.resource(secrets, namespace).create({ metadata: { name: prefix + name }, type, stringData: settings })
  } catch (error) {
    throw isReason(error, 'AlreadyExists')
      ? new AdminRefusal(`${name} already exists: run skein notify remove ${name} first`)
      : error
  }
}

export async function removeReceiver(client: Client, stored: readonly Secret[], name: string): Promise<void> {
  if (!stored.some(({ metadata }) => metadata?.name === prefix + name)) throw unknownReceiver(name)
  await client.resource(secrets, namespace).delete(prefix + name)
}

export function unknownReceiver(name: string): AdminRefusal {
  return new AdminRefusal(`there is no receiver ${name}: skein notify list shows them`)
}
