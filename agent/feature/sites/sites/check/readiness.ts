import { verdictOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'

export const readiness = (node: Node): string | undefined =>
  node.status?.conditions?.find(({ type }) => type === 'Ready')?.status

export const isReady = (node: Node): boolean => readiness(node) === 'True' && verdictOf(node) === undefined
