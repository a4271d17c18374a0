import type { Command } from 'commander'
import { addCommand, declareCommand } from '../framework/command/command-tree.ts'
import { bareProgram } from './flags/bare-program.ts'
import { commandTable } from './table.ts'

/** `skein` with all that its commands declare, for what is made from that. Loads every command. */
export async function declaredProgram(): Promise<Command> {
  const program = bareProgram()
  for (const entry of commandTable) declareCommand(addCommand(program, entry), (await entry.load()).command)
  return program
}
