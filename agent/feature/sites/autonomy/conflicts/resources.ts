import type { Registry } from '../../../../../api/resource/registry.ts'
import type { JsonSchema } from '../../../../../api/schema/validation/structural/schema.ts'
import type { VirtualResource } from '../../../../../api/server/verb/virtual.ts'
import { virtualKind } from '../../../../../api/server/verb/virtual-kind.ts'
import { conflictGroup } from '../shared/conflict-kind.ts'

const open = (description: string): JsonSchema => ({
  type: 'object',
  'x-kubernetes-preserve-unknown-fields': true,
  description,
})

const schemas: Record<string, JsonSchema> = {
  Conflict: {
    type: 'object',
    description: 'A change from a cut-off site that was not merged.',
    properties: {
      spec: open('The object (target), the reason, and the versions base, site and main with their authors.'),
      status: open("In lines: what keeping the site's version would change now."),
    },
  },
  Resolution: {
    type: 'object',
    description: 'A request to resolve a Conflict, with the permissions of the requesting user. It is not stored.',
    required: ['spec'],
    properties: {
      spec: {
        type: 'object',
        required: ['conflict', 'keep'],
        properties: {
          conflict: { type: 'string', description: 'The name of the Conflict.' },
          keep: { type: 'string', enum: ['site', 'main'], description: 'The version that stays.' },
        },
      },
      status: open('The message and revision of the resulting operation.'),
    },
  },
}

/** The handler is loaded with the first request. */
export function serveConflicts(registry: Registry): void {
  for (const [kind, schema] of Object.entries(schemas)) {
    const resource: VirtualResource = virtualKind(conflictGroup, kind, schema, {
      verbs: kind === 'Conflict' ? ['get', 'list'] : ['create'],
      answer: async (server, call) => (await import('./handler.ts')).handleRequest(registry, resource, server, call),
    })
    registry.define(resource)
  }
}
