import type { RequestOf } from '../../../../framework/admin-rpc.ts'
import { parseDuration } from '../../../../framework/command/duration.ts'
import { askNode, nodeItems } from '../../../../framework/command/running-node.ts'
import type { CommandModule } from '../../../../framework/command.ts'
import { objectName } from '../convert/names.ts'
import { findProject } from '../file/project.ts'
import { downCall, projectObjectsCall } from '../model/rpc.ts'
import { localHost } from './local-host.ts'
import { printProgress } from './progress.ts'
import { declareProject, type ProjectFlags, projectOptions } from './project-flags.ts'

type Flags = ProjectFlags & { volumes?: boolean }

export const command: CommandModule<Flags> = {
  description:
    'It removes all services of the project, in every profile. The namespace, bind-mounted files and objects that you created yourself always stay.',
  needsNode: true,
  examples: {
    'skein down': 'Remove the project in this directory, and keep its data.',
    'skein down --project-name shop --volumes': 'Remove a project and its volumes. This needs no Compose file.',
  },
  declare(command) {
    declareProject(command)
    command.option('--volumes', 'also delete the volumes that skein up created')
  },
  async preview(flags, args) {
    const { namespace } = requestOf(flags, args)
    const objects = await askNode(flags, projectObjectsCall, { namespace })
    return objects
      .filter(({ kind }) => flags.volumes || kind !== 'PersistentVolumeClaim')
      .map(({ kind, name }) => `delete the ${kind} ${namespace}/${name}`)
  },
  async run(flags, args, context) {
    const request = requestOf(flags, args)
    await printProgress(nodeItems(flags, downCall, request), { namespace: request.namespace }, context)
    return 0
  },
}

function requestOf(flags: Flags, args: string[]): RequestOf<typeof downCall> {
  const timeoutMs = parseDuration('--timeout', flags.timeout)
  const options = projectOptions(flags, args)
  const host = localHost()
  const found = options.name && options.paths.length === 0 ? undefined : findProject(options, host)
  // In `skein down web`, the user means one service. Reading `web` fails before the whole project is removed.
  for (const file of found?.files ?? []) host.text(file)
  const namespace = objectName(found?.name ?? options.name!.toLowerCase())
  const directory = options.name ? undefined : found?.source.directory
  return { namespace, directory, removesVolumes: flags.volumes ?? false, timeoutMs }
}
