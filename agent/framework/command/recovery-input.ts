import { createInterface } from 'node:readline'
import type { Command } from 'commander'
import { parseRecoveryKey, type RecoveryKey } from '../../../mesh/identity/recovery-key.ts'
import { CommandError, usageStatus } from '../command.ts'
import { readSecretText } from './secret-file.ts'

export interface RecoveryFlags {
  recoveryKeyFile?: string
}

export function declareRecoveryKey(command: Command): void {
  command.option(
    '--recovery-key-file <file>',
    "file with the cluster's recovery key (default: ask, or read standard input)",
  )
}

export async function readRecoveryKey({ recoveryKeyFile }: RecoveryFlags): Promise<RecoveryKey> {
  if (recoveryKeyFile !== undefined)
    return parseRecoveryKey(await readSecretText(recoveryKeyFile, '--recovery-key-file'))
  const text = process.stdin.isTTY ? await promptWithoutEcho() : await Bun.stdin.text()
  if (text.trim() === '')
    throw new CommandError(
      'the recovery key is required: give it on standard input, or with --recovery-key-file',
      usageStatus,
    )
  return parseRecoveryKey(text)
}

async function promptWithoutEcho(): Promise<string> {
  const lines = createInterface({ input: process.stdin, terminal: true })
  process.stderr.write('Recovery key: ')
  const text = await new Promise<string>((resolve) => lines.once('line', resolve).once('close', () => resolve('')))
  lines.close()
  process.stderr.write('\n')
  return text
}

export const recoveryKeyText = (key: string): string =>
  `The recovery key of this cluster is shown only once. It decrypts backups, so store it away from the servers.\n\n  ${key}\n`
