import { expect, test } from 'bun:test'
import { readCases } from '../../../test/fixtures/quota/cases.ts'
import type { ApiObject } from '../../object/object.ts'
import { textsOf } from './amounts.ts'
import { evaluatorOf } from './evaluators.ts'

const nowMs = Date.UTC(2026, 0, 1)

test('objects count towards quotas as in Kubernetes', async () => {
  for (const { kind, object: given, limits, scopes, answer } of await readCases()) {
    const object = given as ApiObject
    const evaluator = evaluatorOf({ group: '', resource: kind })!
    const tracked = limits.filter(evaluator.tracks).sort()
    const said = {
      tracked,
      usage: textsOf(evaluator.usageOf(object, nowMs)),
      scopes: scopes.filter((scope) => evaluator.isInScope?.(scope, object)),
      missing: evaluator.missing?.(tracked, object) ?? '',
    }
    const { tracked: known, usage, scopes: inScope, missing } = answer
    expect({ object, ...said }).toEqual({ object, tracked: known, usage, scopes: inScope, missing })
  }
})
