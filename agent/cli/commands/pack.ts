import type { FileHandle } from 'node:fs/promises'
import { basename } from 'node:path'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { outputFile, sudoOwner } from '../../framework/command/output-file.ts'
import { executableCall } from '../../framework/command/rpc.ts'
import { declareDataDirectory, nodeBytes, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { CommandError, type CommandModule } from '../../framework/command.ts'
import { tokenTail, withoutToken } from '../../payload/packed-token.ts'
import { declareTokenFlags, requestToken, type TokenFlags } from './token-flags.ts'

interface Flags extends RunningNodeFlags, TokenFlags {
  out: string
}

export const command: CommandModule<Flags> = {
  description:
    'The copy contains a new join token. Keep it secret: anyone who has it can join the cluster. On the new server, skein install removes the token from the copy. With --node, the executable is downloaded from that node, and has its architecture.',
  needsNode: true,
  examples: {
    'skein pack --out ./skein-join': 'Create a copy with which 16 servers can join within 24 hours.',
    'skein pack --out ./skein-join --uses 1 --ttl 1h': 'Create a copy for one server and one hour.',
  },
  declare(command) {
    command.requiredOption('--out <file>', 'where to write the copy')
    declareTokenFlags(command, 16)
    declareDataDirectory(command)
  },
  /** The copy is an executable with a token appended, which the loader ignores. Anyone who has it can join, hence mode 0700. */
  async run(flags, _args, context) {
    const out = outputFile(flags.out)
    if (out === process.execPath) throw new CommandError('--out names this executable: choose another file')
    const { token, warning } = await requestToken(flags)
    if (warning) context.log.warn(warning)
    const fill = async (file: FileHandle): Promise<void> => {
      if (flags.remote) context.log.info(`downloading the executable of ${flags.remote.node}`)
      for await (const chunk of flags.remote ? nodeBytes(flags, executableCall) : withoutToken(process.execPath))
        await file.writeFile(chunk)
      await file.writeFile(tokenTail(token))
    }
    await writeAtomically(out, fill, { sync: 'content', mode: 0o700, owner: sudoOwner(out) })
    context.print(
      context.output === 'json'
        ? JSON.stringify({ file: out })
        : `${out}: copy it to a new server, and run sudo ./${basename(out)} install there`,
    )
    return 0
  },
}
