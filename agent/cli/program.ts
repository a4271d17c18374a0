import type { Command } from 'commander'
import { bareProgram } from './flags/bare-program.ts'
import { commandTable } from './table.ts'

/** `skein` with all that its commands declare, for what is made from that. Loads every command. */
export async function declaredProgram(): Promise<Command> {
  const program = bareProgram()
  for (const { name, summary, load } of commandTable) {
    const command = program.command(name).description(summary)
    ;(await load()).command.declare(command)
  }
  return program
}
