/** How large a SiteDeployment's Deployments would be, without rendering them. Pure. */
import { bytesPerValue, type SetAside, WorkBudget, weightOf } from '../../../framework/object-work/budget.ts'
import type { Variables } from './render.ts'
import type { SiteDeployment } from './shared/kind.ts'

const advice = 'use fewer containers, or move large values into a ConfigMap'

/** Every container gets its own copy of the variables. */
export function deploymentBytes({ spec: { template } }: SiteDeployment, variables: Variables): number {
  const { containers, initContainers } = template.spec ?? {}
  const copies = (containers?.length ?? 0) + (initContainers?.length ?? 0)
  return weightOf(template) + copies * (weightOf(variables) + 2 * bytesPerValue * Object.keys(variables).length)
}

/** Refuses a Deployment that the store would not take. */
export function oversize(owner: SiteDeployment, bytes: number): SetAside | undefined {
  const limits = { unit: 'bytes in one site', perObject: 1_500_000, perNamespace: () => Infinity, advice }
  return new WorkBudget(limits).charge(owner, bytes)
}

/** It grows with the cluster, so that further sites do not push out a SiteDeployment of ordinary size. */
export function deploymentBudget(siteCount: number): WorkBudget {
  const perObject = 4_000_000 + 32_000 * siteCount
  const perNamespace = () => 16_000_000 + 640_000 * siteCount
  return new WorkBudget({ unit: 'bytes of Deployments', perObject, perNamespace, advice })
}
