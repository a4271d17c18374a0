import type { Api } from '../model/api.ts'
import type { SavedCluster } from '../model/item.ts'
import { type Choices, planImport } from '../model/plan.ts'
import type { RunOptions } from './import-run.ts'
import { ImportRecord } from './record.ts'
import { readTarget, rehearse } from './target.ts'
import { VolumeMover, type VolumePlaces } from './volumes.ts'

/** Plans the import into a running cluster, without changing it. */
export async function prepare(
  api: Api,
  saved: SavedCluster,
  choices: Choices & VolumePlaces,
): Promise<Omit<RunOptions, 'report'>> {
  const record = new ImportRecord(api, saved.id)
  const target = await readTarget(api, saved, record)
  const plan = planImport(saved, choices, target)
  await rehearse(api, plan, target)
  return { api, plan, record, volumes: new VolumeMover(choices, record) }
}
