import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import { cronjobs } from '../../../../api/schema/generated/resources.ts'
import type { CronJob } from '../../../../api/schema/generated/types/batch-v1.ts'
import { localZone, localZoneName } from '../../../../api/schema/time-zone/zones.ts'
import { warningAbout } from '../../../framework/settings-checks.ts'

/** The server's time zone, unless it equals UTC all year. */
function zoneOtherThanUtc(): string | undefined {
  const [zone, year] = [localZone(), new Date().getUTCFullYear()]
  return [0, 6].every((month) => zone(Date.UTC(year, month)) === 0) ? undefined : localZoneName()
}

function runsEveryHour(schedule: string): boolean {
  const [first, ...rest] = schedule.trim().split(/\s+/)
  return first!.startsWith('@') ? first === '@hourly' || first === '@every' : rest.every((field) => field === '*')
}

/** k3s reads a schedule in the server's zone. Skein uses UTC, because the leader may move to a server in another zone. */
export function timeZoneCheck(serverZone: () => string | undefined = zoneOtherThanUtc): ObjectCheck {
  return {
    resources: [cronjobs],
    matches: (object) => (object as CronJob).spec?.timeZone === undefined,
    inspect(object) {
      const zone = runsEveryHour((object as CronJob).spec?.schedule ?? '') ? undefined : serverZone()
      const message = `not set, so the schedule is read in UTC; for this server's local time, set it to ${zone}`
      return zone === undefined ? [] : [warningAbout('spec.timeZone', message)]
    },
  }
}
