import { accessSync, constants, existsSync } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { sizeText } from '../../../../api/schema/size-text.ts'
import { defaultConfigFile } from '../../../config/location.ts'
import { parseDuration } from '../../../framework/command/duration.ts'
import { declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { CommandError, type CommandModule, usageStatus } from '../../../framework/command.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { release } from '../../../framework/release.ts'
import { type LogLimits, maxLogBytes, type Report } from './report.ts'
import { gatherRemotely } from './through-agent.ts'

interface Flags extends RunningNodeFlags {
  out?: string
  node?: string[]
  since: string
  logSize: string
  logFile?: string
}

export const command: CommandModule<Flags> = {
  description:
    'Secrets, keys, tokens and the logs of pods are left out. The command needs no quorum, and lists the nodes that it could not reach. If the local agent is down, it collects only from this server. Nothing is uploaded.',
  examples: {
    'skein support-bundle': 'Collect from all nodes into a new file in the current directory.',
    'skein support-bundle --node shop-1 --since 2h --log-size 64': 'Collect a small bundle over a metered connection.',
  },
  declare(command) {
    command
      .option('--out <file>', 'the archive to create (default: skein-support-TIME.tar.gz)')
      .option('--node <names...>', 'collect only from these nodes')
      .option('--since <duration>', 'the maximum age of log lines', '24h')
      .option('--log-size <KiB>', 'the maximum size of each log before compression; 0 omits logs', '512')
      .option('--log-file <file>', "the local agent's log, if it is not in systemd's journal")
    declareDataDirectory(command)
  },
  async run(flags, _args, context) {
    const limits = { sinceMs: parseDuration('--since', flags.since), logBytes: parseLogSize(flags.logSize) }
    const createdAt = new Date().toISOString()
    const folder = `skein-support-${createdAt.replace(/[-:]|\.\d+/g, '')}`
    const file = resolve(flags.out ?? `${folder}.tar.gz`)
    // Checked first, so that no metered traffic is wasted.
    if (existsSync(file)) throw new CommandError(`${file} already exists; choose another file with --out`)
    assertAccess(`${dirname(file)}/`, constants.W_OK, 'choose another file with --out')
    const gathered = await collect(flags, limits, context.configFile)
    const nodes = gathered.nodes.map(({ files: _, ...result }) => result)
    const summary = { createdAt, createdBy: release, ...limits, nodes, notes: gathered.cluster.notes }
    const below = (path: string, { files }: Report) =>
      Object.entries(files).map(([name, text]) => [`${folder}/${path}/${name}`, text])
    const sizeBytes = await writeArchive(
      file,
      Object.fromEntries([
        [`${folder}/summary.json`, `${JSON.stringify(summary, undefined, 2)}\n`],
        ...below('cluster', gathered.cluster),
        ...gathered.nodes.flatMap((result) => below(`nodes/${encodeURIComponent(result.node)}`, result)),
      ]),
    )
    const rows = nodes.map((each) => [each.node, each.state, sizeText(each.transferredBytes), each.notes.join('; ')])
    const lines = [
      tableText(['NODE', 'STATE', 'TRANSFERRED', 'NOTES'], rows),
      ...summary.notes,
      `\nWrote ${file} (${sizeText(sizeBytes)}). It contains names and IP addresses: review it before you share it.`,
    ]
    context.print(context.output === 'json' ? JSON.stringify({ file, sizeBytes, ...summary }) : lines.join('\n'))
    return 0
  },
}

async function collect(flags: Flags, limits: LogLimits, configFile?: string): ReturnType<typeof gatherRemotely> {
  const { logFile } = flags
  if (flags.remote) {
    if (logFile === undefined) return gatherRemotely(flags, limits, flags.node)
    throw new CommandError('--log-file works only on the node that has the file', usageStatus)
  }
  const directory = dataDirectoryAt(resolve(flags.dataDir))
  assertAccess(directory.root, constants.R_OK, 'run the command as root on a node, or set --data-dir or --kubeconfig')
  if (logFile !== undefined) assertAccess(logFile, constants.R_OK, 'check --log-file')
  const { gather } = await import('./gather.ts')
  return gather({ ...limits, directory, configFile: configFile ?? defaultConfigFile(), logFile }, flags.node)
}

function parseLogSize(text: string): number {
  if (/^\d+$/.test(text) && Number(text) * 1024 <= maxLogBytes) return Number(text) * 1024
  throw new CommandError(`--log-size ${text}: expected a number of KiB from 0 to ${maxLogBytes / 1024}`, usageStatus)
}

function assertAccess(path: string, mode: number, remedy: string): void {
  try {
    accessSync(path, mode)
  } catch (error) {
    throw new CommandError(`cannot use ${path} (${(error as NodeJS.ErrnoException).code}); ${remedy}`)
  }
}

/** Returns the archive's size. Never replaces a file or follows a link, since root may run this in /tmp. */
async function writeArchive(file: string, entries: Record<string, string>): Promise<number> {
  const bytes = Bun.gzipSync(await new Bun.Archive(entries).bytes(), { level: 9 })
  const handle = await open(file, 'wx', 0o600)
  try {
    await handle.writeFile(bytes)
    return bytes.length
  } catch (error) {
    await rm(file)
    throw new CommandError(`cannot write ${file}: ${(error as Error).message}; choose another file with --out`)
  } finally {
    await handle.close()
  }
}
