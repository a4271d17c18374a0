import type { Command } from 'commander'
import { declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { CommandError, usageStatus } from '../../../../framework/command.ts'
import type { ProjectOptions } from '../file/project.ts'

export interface ProjectFlags extends RunningNodeFlags {
  file?: string[]
  envFile?: string[]
  projectName?: string
  timeout: string
}

export function repeated(value: string, earlier: string[] = []): string[] {
  return [...earlier, value]
}

export function declareProject(command: Command): void {
  declareDataDirectory(command)
  command
    .argument('[files...]', 'Compose files, merged in this order, or a directory (default: the working directory)')
    .option('-f, --file <file>', 'a Compose file; can be repeated', repeated)
    .option(
      '-p, --project-name <name>',
      "the project and its namespace (default: the file's key name, or its directory)",
    )
    .option('--env-file <file>', 'read variables from this file instead of .env; can be repeated', repeated)
    .option('--timeout <duration>', 'how long to wait for each service', '10m')
}

export function projectOptions(flags: ProjectFlags, args: string[]): ProjectOptions {
  if (flags.projectName === '') throw new CommandError('--project-name is empty', usageStatus)
  if (flags.file && args.length > 0)
    throw new CommandError(
      'name the files either with --file or as arguments; single services cannot be selected',
      usageStatus,
    )
  return { paths: flags.file ?? args, envFiles: flags.envFile, name: flags.projectName }
}
