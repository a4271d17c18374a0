import type { Command } from 'commander'
import { addCommand, declareCommand } from '../framework/command/command-tree.ts'
import { bareProgram } from './flags/bare-program.ts'
import { commandTable } from './table.ts'

/** The whole command tree, for completions and the manual page. Loads every command. */
export async function declaredProgram(): Promise<Command> {
  const program = bareProgram()
  for (const entry of commandTable) declareCommand(addCommand(program, entry), (await entry.load()).command)
  return program
}
