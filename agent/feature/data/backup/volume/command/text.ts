import { sizeText } from '../../../../../../api/schema/size-text.ts'
import { printable } from '../../../../../../mesh/logger/printable.ts'
import { tableText } from '../../../../../framework/command/table-text.ts'
import type { Progress } from '../model/backup.ts'
import type { BackupListing, Outcome, Verdict } from '../model/rpc.ts'

const timeText = (time: string): string => `${time.slice(0, 19)}Z`

export function progressText({ step, doneBytes = 0, totalBytes }: Progress): string {
  return totalBytes ? `${step}, ${sizeText(doneBytes)} of ${sizeText(totalBytes)}` : step
}

function pathLines({ count, paths }: { count: number; paths: string[] }): string[] {
  const more = count > paths.length ? [`and ${count - paths.length} more`] : []
  return [...paths.map((path) => JSON.stringify(path)), ...more].map((line) => `  ${line}`)
}

export function outcomeText(outcome: Outcome, verb: string): string {
  const { claim, destination, backup, problem, node, leftOut, trashed } = outcome
  const lines = problem ? [`! ${[claim, destination, problem].filter(Boolean).join(': ')}`] : []
  if (backup) {
    const { time, consistency, sizeBytes, uploadedBytes, frozenMs } = backup
    const facts = [`${sizeText(sizeBytes)} as of ${timeText(time)}`, consistency]
    if (uploadedBytes !== undefined) facts.push(`${sizeText(uploadedBytes)} uploaded`)
    if (frozenMs) facts.push(`frozen for ${(frozenMs / 1000).toFixed(1)} s`)
    if (node) facts.push(`now on ${node}`)
    lines.unshift(`${claim} ${verb} ${destination}: ${facts.join(', ')}`)
  }
  if (trashed?.startsWith('/')) lines.push(`its previous data is kept in ${trashed} on ${node} until you delete it`)
  else if (trashed) lines.push(`its previous data is kept as ${trashed}: see skein volumes list --node ${node}`)
  if (leftOut) lines.push('! these files and directories are damaged, and were left out:', ...pathLines(leftOut))
  if (backup?.unreadable) {
    const heading =
      '! these files and directories could not be read, for example because their path has over 4,000 bytes:'
    lines.push(heading, ...pathLines(backup.unreadable))
  }
  return lines.map(printable).join('\n')
}

export function listingText({ volumes, backups, problems }: BackupListing): string {
  const ofVolumes = volumes.map(({ claim, node, lastBackup, destinations, progress }) => [
    claim,
    node ?? '(no PVC)',
    lastBackup ? timeText(lastBackup) : '-',
    destinations.join(', ') || '-',
    progress ? progressText(progress) : '-',
  ])
  const ofBackups = backups.map(({ id, time, sizeBytes, consistency, damage, repository, destination }) => [
    id.slice(0, 8),
    timeText(time),
    sizeText(sizeBytes),
    damage ? `${consistency}, ${damage === 'certain' ? 'damaged' : 'may be damaged'}` : consistency,
    repository.split('/')[2]!,
    destination,
  ])
  let table = 'no backup was found'
  if (volumes.length > 0) table = tableText(['PVC', 'NODE', 'LAST BACKUP', 'WHERE', 'RUNNING'], ofVolumes)
  if (backups.length > 0) table = tableText(['ID', 'TAKEN', 'SIZE', 'CONSISTENCY', 'PV', 'WHERE'], ofBackups)
  const bindMounts = volumes.flatMap(({ claim, bindMount }) =>
    bindMount
      ? printable(
          `${claim} is the bind mount ${bindMount.path}${bindMount.isExcluded ? ', which is not backed up' : ''}`,
        )
      : [],
  )
  return [table, ...bindMounts, ...problems.map((problem) => `! ${printable(problem)}`)].join('\n')
}

export function verdictText({ claim, repository, destination, damage, incomplete, problem }: Verdict): string {
  const subject = [repository, destination].filter(Boolean).join(' in ')
  if (problem) return `! ${subject} was not checked: ${problem}`
  if (damage) return `! ${subject} is damaged: ${damage}\n  skein volumes backup ${claim} repairs it`
  return `${subject} is intact${incomplete ? `, apart from earlier backups that are marked as damaged (${incomplete})` : ''}`
}
