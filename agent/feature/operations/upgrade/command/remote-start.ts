import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import type { RequestOf } from '../../../../framework/admin-rpc.ts'
import type { PinnedFlags } from '../../../../framework/command/long-command.ts'
import { askNode } from '../../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import { type Uploaded, upload } from '../../../../framework/upload/send.ts'
import { executableFor, parseManifest, verifyFile } from '../../../../release/manifest.ts'
import { type Overview, startUpgradeCall } from '../model/rpc.ts'

/** Starts an upgrade on another machine's node. Nothing is uploaded until a dry run has accepted the release. */
export async function startRemotely(
  flags: PinnedFlags,
  { spec, directory, isDryRun }: RequestOf<typeof startUpgradeCall>,
  context: CommandContext,
): Promise<Overview> {
  if (directory === undefined) return askNode(flags, startUpgradeCall, { spec, isDryRun })
  const { storedFiles, ...plan } = await askNode(flags, startUpgradeCall, { spec, isUploaded: true, isDryRun: true })
  const manifest = parseManifest(spec.manifest)
  const files = [...new Set(plan.nodes.map(({ target }) => executableFor(manifest, target)))]
  for (const file of files) {
    const path = join(directory, file.name)
    if (!existsSync(path)) throw new CommandError(`${path} is missing, and the cluster has nodes of that architecture`)
    await verifyFile(path, file)
  }
  if (isDryRun) return plan
  const uploads: Uploaded[] = []
  for (const { name } of files) {
    if (storedFiles?.includes(name)) continue
    await using file = await open(join(directory, name))
    uploads.push(await upload(flags, file, name, context))
  }
  const started = await askNode(flags, startUpgradeCall, { spec, isUploaded: true })
  await Promise.all(uploads.map(({ remove }) => remove()))
  return started
}
