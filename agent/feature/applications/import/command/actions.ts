/** The work of the subcommands. It is loaded apart from their declarations, which help and completion need. */

import { mkdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import { confirm } from '../../../../framework/command/confirmation.ts'
import { printResult } from '../../../../framework/command/print-result.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { readStatus } from '../../../../framework/status.ts'
import { ImportRun } from '../apply/import-run.ts'
import { prepare } from '../apply/prepare.ts'
import { ImportRecord, listImports } from '../apply/record.ts'
import { type Choices, planImport } from '../model/plan.ts'
import { importNodeCall } from '../model/rpc.ts'
import type { ImportSummary } from '../shared/summary.ts'
import { openSource } from '../source/kubeconfig.ts'
import { readCluster } from '../source/read-cluster.ts'
import { saveImages } from '../source/save-images.ts'
import { saveVolumes } from '../source/save-volumes.ts'
import { readSaved, savedImages, writeSaved } from '../source/saved-directory.ts'
import { checkedVolumeDirectory, loadImages, markVolumeDirectory, nodeApi } from './node.ts'
import { notesText, planText, problemsOf, reportOf } from './plan-report.ts'

export interface ImportFlags extends RunningNodeFlags, Choices {
  kubeconfig?: string
  context?: string
  images?: boolean
  runtimeSocket?: string
  volumeDir?: string
  keepCopies?: boolean
  yes?: boolean
  dryRun?: boolean
}

type Action = (flags: ImportFlags, directory: string, context: CommandContext) => Promise<number>

const reporter = (context: CommandContext) => (line: string) => {
  if (context.output === 'text') context.print(line)
}

/** Where the copies would go, for a plan without a running node. */
const volumeDirectoryOf = ({ volumeDir, dataDir }: ImportFlags): string =>
  resolve(volumeDir ?? dataDirectoryAt(resolve(dataDir)).volumes)

function lock(directory: string): Disposable {
  const held = tryLockDirectory(directory)
  if (!held) throw new CommandError(`another skein import is using ${directory}: wait until it has finished`)
  return held
}

export const save: Action = async (flags, directory, context) => {
  const source = openSource(flags.kubeconfig, flags.context)
  const saved = await readCluster(source)
  await writeSaved(directory, saved)
  using _lock = lock(directory)
  if (flags.images) {
    saved.notes.push(...(await saveImages(saved, directory, flags.runtimeSocket, reporter(context))))
    await writeSaved(directory, saved)
  }
  const report = reportOf(planImport(saved, {}), directory, volumeDirectoryOf(flags))
  const next = `${directory} contains all Secrets, and no volume data. Next, stop the source's pods, start Skein and run skein import apply.`
  return printResult(context, report, `${planText(report)}\n${next}`)
}

export const saveOwnImages: Action = async (flags, directory, context) => {
  const saved = await readSaved(directory)
  using _lock = lock(directory)
  const notes = await saveImages(saved, directory, flags.runtimeSocket, reporter(context))
  const imageCount = savedImages(directory).length
  return printResult(
    context,
    { imageCount, notes },
    [`Saved images: ${imageCount}`, ...notesText('Not saved:', notes)].join('\n'),
  )
}

export const saveOwnVolumes: Action = async (flags, directory, context) => {
  const all = planImport(await readSaved(directory), flags).steps.flatMap(({ volume }) =>
    volume?.isCopied ? [volume] : [],
  )
  using _lock = lock(directory)
  const volumes = await saveVolumes(all, directory, reporter(context))
  return printResult(context, { volumes }, `This server has ${volumes.length} of the ${all.length} local-path volumes.`)
}

async function prepareHere(flags: ImportFlags, directory: string) {
  const saved = await readSaved(directory)
  const node = await askNode(flags, importNodeCall)
  if (flags.volumeDir) node.volumeDirectory = checkedVolumeDirectory(flags.volumeDir, flags)
  const run = await prepare(nodeApi(flags), saved, { ...flags, ...node, directory })
  return { ...node, run, report: reportOf(run.plan, directory, node.volumeDirectory, run.volumes) }
}

export const plan: Action = async (flags, directory, context) => {
  const report = (await readStatus(dataDirectoryAt(resolve(flags.dataDir)).statusSocket))
    ? (await prepareHere(flags, directory)).report
    : reportOf(planImport(await readSaved(directory), flags), directory, volumeDirectoryOf(flags))
  return printResult(context, report, planText(report))
}

export const apply: Action = async (flags, directory, context) => {
  if (flags.dryRun) return plan(flags, directory, context)
  const { run, report, volumeDirectory } = await prepareHere(flags, directory)
  const print = reporter(context)
  print(`${planText(report)}\n`)
  const canAsk = context.isTerminal && context.output === 'text' && context.isInteractive
  if (!flags.yes && !canAsk) throw new CommandError('nothing was imported: confirm the plan, or add --yes')
  if (!flags.yes) await confirm(flags, 'Import?')
  await mkdir(volumeDirectory, { recursive: true, mode: 0o700 })
  using _lock = lock(volumeDirectory)
  if (flags.volumeDir) await markVolumeDirectory(volumeDirectory)
  await loadImages(flags, directory, print)
  const summary = await new ImportRun({ ...run, report: print }).run()
  const problems = problemsOf(run.plan.steps)
  printResult(
    context,
    { ...report, summary, problems },
    [summaryLine(summary), ...notesText('Problems:', problems)].join('\n'),
  )
  if (problems.length === 0) return 0
  throw new CommandError(
    'the import is not finished: solve the problems or leave their objects out with --skip, and repeat the command',
  )
}

const summaryLine = ({
  id,
  state,
  objectCount,
  pendingCount,
  volumeCount,
  pendingVolumeCount,
}: ImportSummary): string =>
  `The import ${id} is ${state}: ${objectCount - pendingCount} of ${objectCount} objects, ${volumeCount - pendingVolumeCount} of ${volumeCount} volumes.`

export const status: Action = async (flags, _directory, context) => {
  const imports = await listImports(nodeApi(flags))
  const lines = imports.flatMap((one) => [summaryLine(one), ...one.waitingFor.map((name) => `  waiting for ${name}`)])
  if (imports.some(({ state }) => state === 'unfinished'))
    lines.push('Repeat skein import apply to see the reasons and to continue.')
  return printResult(context, { imports }, lines.join('\n') || 'No cluster was imported.')
}

export const abandon: Action = async (flags, directory, context) => {
  const api = nodeApi(flags)
  for (const summary of await listImports(api)) {
    if (summary.state === 'unfinished')
      await new ImportRecord(api, summary.id).save(() => ({ ...summary, state: 'abandoned', waitingFor: [] }))
  }
  return status(flags, directory, context)
}
