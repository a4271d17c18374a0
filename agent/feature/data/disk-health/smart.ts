import { tryProgram } from '../../../../mesh/program/program.ts'

/** The fields that are used from `smartctl --json`. */
export interface SmartReport {
  smart_status?: { passed?: boolean }
  ata_smart_attributes?: { table?: { name: string; raw: { value: number } }[] }
  nvme_smart_health_information_log?: { media_errors?: number; percentage_used?: number }
  scsi_grown_defect_list?: number
}

/** Many disks replace a few sectors early, and then last for years. */
const fewSectors = 10
const wornPercent = 90

/** Returns undefined if the disk does not respond or is in standby. It is never woken. */
export async function querySmart(smartctl: string, disk: string): Promise<SmartReport | undefined> {
  const command = [smartctl, '--json', '--health', '--attributes', '--nocheck=standby', `/dev/${disk}`]
  try {
    // The exit status is ignored, because it is non-zero for exactly the disks that are failing.
    const report = JSON.parse((await tryProgram(command, { timeoutMs: 60_000 })).stdout) as SmartReport
    return report.smart_status === undefined ? undefined : report
  } catch {
    // smartctl before version 7 has no JSON output.
    return undefined
  }
}

/** The signs of failure in a report. Most disks fail while their overall verdict is still "passed". Pure. */
export function smartSigns(report: SmartReport): string[] {
  const { media_errors: mediaErrors = 0, percentage_used: usedPercent = 0 } =
    report.nvme_smart_health_information_log ?? {}
  // Attributes are found by name, because vendors reuse the IDs. Some vendors put other counts into the upper bits.
  const count = (name: string) =>
    (report.ata_smart_attributes?.table?.find((row) => row.name === name)?.raw.value ?? 0) % 2 ** 16
  const unreadable = Math.max(count('Current_Pending_Sector'), count('Offline_Uncorrectable'))
  const replaced = report.scsi_grown_defect_list ?? count('Reallocated_Sector_Ct')
  const lost = mediaErrors + count('Reported_Uncorrect')
  return [
    report.smart_status?.passed === false && 'its self-assessment reports a failure',
    unreadable > 0 && `${unreadable} sectors cannot be read`,
    replaced > fewSectors && `${replaced} sectors were reallocated`,
    lost > 0 && `${lost} errors could not be corrected`,
    usedPercent >= wornPercent && `${usedPercent} % of its rated lifetime is used`,
  ].filter((sign) => sign !== false)
}
