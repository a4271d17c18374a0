import type { JsonSchema } from '../../../../api/schema/validation/structural/schema.ts'

// The schemas of the types in kinds.ts, for `kubectl explain` and for validating requests.

const text = (description: string): JsonSchema => ({ type: 'string', description })
const flag = (description: string): JsonSchema => ({ type: 'boolean', description })
const count = (description: string): JsonSchema => ({ type: 'integer', minimum: 0, maximum: 8e15, description })
const list = (items: JsonSchema): JsonSchema => ({ type: 'array', items })
const object = (properties: Record<string, JsonSchema>, ...required: string[]): JsonSchema => ({
  type: 'object',
  properties,
  ...(required.length > 0 && { required }),
})

const moment = (description: string): JsonSchema => ({
  ...object({ revision: count('The state after this operation.'), timeMs: count('Milliseconds since 1970.') }),
  description,
  minProperties: 1,
  maxProperties: 1,
})
const scope = {
  namespace: text('Of the objects; without any, all that is in it.'),
  objects: list(text('As deployment/web.')),
}
const name = {
  resource: text('As deployments.apps.'),
  namespace: text('Empty for none.'),
  name: text('Of the object.'),
}
const changes = list(
  object({
    ...name,
    change: text('created, changed or deleted.'),
    lines: list(text('YAML behind "- ", "+ " or two blanks.')),
    note: text('Why there are no lines.'),
  }),
)

function kind(description: string, spec: JsonSchema, status: Record<string, JsonSchema>): JsonSchema {
  return { description, ...object({ spec, status: object(status) }, 'spec') }
}

export const schemas = {
  Operation: kind(
    'A change of the cluster, named by its revision.',
    object({
      revision: count('Its place among all changes.'),
      time: text('Cluster time.'),
      user: text('Who did it.'),
      node: text('The node that took the request.'),
      message: text('What was done.'),
      reason: text("Why, in its author's words."),
      tool: text('What the client calls itself.'),
      session: text('The same for all operations of one command.'),
      commit: text('What Flux or Argo CD was applying.'),
      object: object(name),
      cause: count('The revision that made a loop do it.'),
      loops: count('In lists: operations of loops that it led to.'),
    }),
    { changes },
  ),
  Comparison: kind(
    'Asks how objects differ between two states. It is answered, not stored.',
    object(
      {
        ...scope,
        from: moment('The first state.'),
        to: moment('The second state; default: now.'),
        selector: text('Only objects that have these labels now.'),
        secrets: flag('With the values of Secrets.'),
      },
      'from',
    ),
    { changes },
  ),
  Explanation: kind(
    'Asks why an object is as it is, or is gone. It is answered, not stored.',
    object({ object: text('As pod/web-7f.'), namespace: text('Of the object.') }, 'object'),
    {
      sentences: list(
        object({
          text: text('For people.'),
          depth: count('1: it led to the one before.'),
          revision: count('The operation that it tells of.'),
        }),
      ),
    },
  ),
  Reversal: kind(
    'Undoes a change or restores a state, with the rights of who asks. It is carried out, not stored.',
    object({
      ...scope,
      revision: count('Undo this operation.'),
      command: flag('And all others of the same command.'),
      last: flag('Undo the last command of who asks.'),
      to: moment('Restore the objects, or else the namespace, to this state.'),
      discardData: flag('The data of volumes and snapshots may be deleted, and so may objects with finalizers.'),
      reason: text('Why, for the log.'),
      digest: text('Of a dry run: nothing is done if the changes would be others.'),
    }),
    {
      changes,
      message: text('What the log calls it.'),
      obstacles: list(object({ ...name, message: text('Why nothing was changed.') })),
      notes: list(text('What does not come back as it was, or stays.')),
      unfinished: list(object({ ...name, message: text('Why the changes leave this object out, and what to do.') })),
      digest: text('Of the changes.'),
      revision: count('Of the operation that did it; absent when nothing was changed.'),
    },
  ),
}
