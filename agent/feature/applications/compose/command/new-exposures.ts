import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { exposuresOf } from '../model/exposure.ts'
import type { Plan, TargetNode } from '../model/plan.ts'

/** A bind mount's source may not exist yet. */
const withoutLinks = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(withoutLinks(dirname(path)), basename(path))

/** What the plan exposes and the running project does not. `isRemote`: the project's directory is on another machine. */
export function newExposures(plan: Plan, node: TargetNode, isRemote: boolean): string[] {
  const isOwn = (path: string) => !isRemote && `${withoutLinks(path)}/`.startsWith(`${withoutLinks(plan.directory)}/`)
  const objects = [...plan.services.map(({ workload }) => workload), ...plan.routes.objects]
  return exposuresOf(objects, isOwn).filter((phrase) => !node.exposures.includes(phrase))
}
