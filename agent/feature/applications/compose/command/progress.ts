import type { CommandContext } from '../../../../framework/command.ts'
import type { Progress } from '../model/rpc.ts'

/** Prints each step as it happens, or one JSON object with `summary` at the end. */
export async function printProgress(
  progress: AsyncIterable<Progress>,
  summary: object,
  context: CommandContext,
): Promise<void> {
  if (context.output === 'json') context.print(JSON.stringify({ ...summary, steps: await Array.fromAsync(progress) }))
  else for await (const { subject, message } of progress) context.print(`${subject}: ${message}`)
}
