/** Keeps the administrator in who orders a lockout through the API. DESIGN.md explains the steps. */

import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../framework/command.ts'
import { chooseEntryNode } from './entry-node.ts'
import { renew } from './renewal.ts'
import { keyStatusCall, type RotateRequest, rotateKeysCall } from './rpc.ts'

const maxIsolationChecks = 20

/** Gives the caller a private key that no stolen node has seen, and returns the ID of its certificate. */
export async function prepareLockout(
  flags: RunningNodeFlags,
  context: CommandContext,
  request: RotateRequest,
): Promise<string> {
  const choice = { avoided: request.stolen, distrustsCache: true }
  const preferred = await chooseEntryNode(flags, choice)
  const remote = flags.remote!
  // Only the node that takes the order is safe from quarantine.
  if (preferred && remote.node && remote.node !== preferred)
    throw new CommandError(`a lockout runs on the node that you connect to, which is ${preferred}: leave out --node`)
  await askNode(flags, rotateKeysCall, { ...request, isDryRun: true })
  // An earlier lockout would suspend the new certificate. If that lockout is stuck, this one must replace it.
  for (let checks = 0; checks < maxIsolationChecks; checks++, await Bun.sleep(2000))
    if ((await askNode(flags, keyStatusCall)).rotation?.phase !== 'isolate') break
  const { profileNodes = [] } = await remote.connection()
  const { id, file } = await renew(flags, context, {
    entry: { ...choice, preferred },
    keepsNode: ({ name, key }) => name === preferred || (profileNodes.includes(key) && !request.stolen.includes(name)),
  })
  context.log.warn(
    `${file} has a new certificate, which outlasts the lockout; copies of the old file no longer work. If this command ends before the rotation does, run skein user renew to drop the old CA`,
  )
  return id
}

export async function finishLockout(flags: RunningNodeFlags, context: CommandContext): Promise<void> {
  const { file } = await renew(flags, context).catch(({ message }: Error) => {
    throw new CommandError(
      `the old keys are locked out, but your file still has the old CA (${message}): run skein user renew`,
    )
  })
  if (context.output === 'text') context.print(`${file} now trusts only the new CA and the remaining nodes.\n`)
}
