import { parseDuration } from '../../../../framework/command/duration.ts'
import { nodeItems } from '../../../../framework/command/running-node.ts'
import type { CommandModule } from '../../../../framework/command.ts'
import { objectName } from '../convert/names.ts'
import { findProject } from '../file/project.ts'
import { downCall } from '../model/rpc.ts'
import { localHost } from './local-host.ts'
import { printProgress } from './progress.ts'
import { declareProject, type ProjectFlags, projectOptions } from './project-flags.ts'

export const command: CommandModule<ProjectFlags & { volumes?: boolean }> = {
  description:
    'It removes all services of the project, in every profile. The namespace, bind-mounted files and objects that you created yourself always stay.',
  examples: {
    'skein down': 'Remove the project in this directory, and keep its data.',
    'skein down --project-name shop --volumes': 'Remove a project and its volumes. This needs no Compose file.',
  },
  declare(command) {
    declareProject(command)
    command.option('--volumes', 'also delete the volumes that skein up created')
  },
  async run(flags, args, context) {
    const timeoutMs = parseDuration('--timeout', flags.timeout)
    const options = projectOptions(flags, args)
    const host = localHost()
    const found = options.name && options.paths.length === 0 ? undefined : findProject(options, host)
    // In `skein down web`, the user means one service. Reading `web` fails before the whole project is removed.
    for (const file of found?.files ?? []) host.text(file)
    const namespace = objectName(found?.name ?? options.name!.toLowerCase())
    const directory = options.name ? undefined : found?.source.directory
    const request = { namespace, directory, removesVolumes: flags.volumes ?? false, timeoutMs }
    await printProgress(nodeItems(flags, downCall, request), { namespace }, context)
    return 0
  },
}
