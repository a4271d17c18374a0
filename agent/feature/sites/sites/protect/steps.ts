/** The command's steps for one namespace. */
import { protectedClassName } from '../../../../../api/object/volume-kind.ts'
import { backoffMs } from '../../../../../mesh/clock/backoff.ts'
import type { RequestOf } from '../../../../framework/admin-rpc.ts'
import { askNode, nodeItems, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import { convertCall } from '../../../data/volumes/index.ts'
import { type Protection, planProtectionCall, protectCall } from './rpc.ts'

type Request = RequestOf<typeof protectCall>
type Progress = (line: string) => void

const patienceMs = 600_000

export function progressOf(context: CommandContext): Progress {
  let printed = ''
  return (line) => {
    if (context.output === 'text' && line !== printed) context.print(line)
    printed = line
  }
}

export async function begin(flags: RunningNodeFlags, request: Request, progress: Progress): Promise<Protection> {
  const plan = await askNode(flags, protectCall, request)
  for (const step of plan.steps) progress(`- ${step}`)
  for (const pvc of plan.conversions) await convert(flags, pvc, progress)
  return plan
}

/** Follows the node's conversion, or starts it if the node has not. */
async function convert(flags: RunningNodeFlags, pvc: string, progress: Progress): Promise<void> {
  try {
    for await (const update of nodeItems(flags, convertCall, { pvc, storageClass: protectedClassName })) {
      if (update.result) return
      if (update.progress) progress(`${pvc}: ${update.progress.step}`)
    }
  } catch (error) {
    throw new CommandError(
      `skein volumes convert ${pvc} --class ${protectedClassName} failed: ${(error as Error).message}. Then run skein protect again`,
    )
  }
  throw new CommandError(`the node stopped during the conversion of ${pvc}: run skein protect again`)
}

export async function settled(flags: RunningNodeFlags, request: Request, progress: Progress): Promise<Protection> {
  const { namespace } = request
  const deadlineMs = performance.now() + patienceMs
  for (let attempt = 0; ; attempt++) {
    const plan = await askNode(flags, planProtectionCall, request)
    if (plan.awaited.length === 0) return plan
    if (plan.steps.length > 0) throw new CommandError(`${namespace} has changed meanwhile: run skein protect again`)
    const waiting = `waiting for ${plan.awaited.join(', ')}`
    if (performance.now() > deadlineMs)
      throw new CommandError(`still ${waiting} after 10 minutes: see skein health, and run skein protect again`)
    progress(waiting)
    await Bun.sleep(backoffMs({ firstMs: 1000, maxMs: 5000 }, attempt))
  }
}
