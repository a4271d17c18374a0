import type { JsonSchema } from '../../../../../api/schema/validation/structural/schema.ts'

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
  namespace: text('Namespace of the objects. If no objects are named, the whole namespace is selected.'),
  objects: list(text('For example, deployment/web.')),
}
const name = {
  resource: text('For example, deployments.apps.'),
  namespace: text('Empty for cluster-scoped objects.'),
  name: text('Name of the object.'),
}
const changes = list(
  object({
    ...name,
    change: text('created, changed or deleted.'),
    lines: list(text('Lines of YAML, each prefixed with "- ", "+ " or two spaces.')),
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
      revision: count('Position in the order of all changes.'),
      time: text('Cluster time.'),
      user: text('The user who made the change.'),
      node: text('The node that received the request.'),
      message: text('Summary of the change.'),
      reason: text('The reason that the user gave.'),
      tool: text('The name that the client reported.'),
      session: text('The same for all operations of one command.'),
      commit: text('The commit that Flux or Argo CD was applying.'),
      object: object(name),
      cause: count('The revision that caused a controller to make this change.'),
      loops: count('In lists: the number of controller operations that this change caused.'),
    }),
    { changes },
  ),
  Comparison: kind(
    'A query for how objects differ between two states. It is not stored.',
    object(
      {
        ...scope,
        from: moment('The first state.'),
        to: moment('The second state; default: now.'),
        selector: text('Only objects that have these labels now.'),
        secrets: flag('Include the values of Secrets.'),
      },
      'from',
    ),
    { changes },
  ),
  Explanation: kind(
    'A query for what caused the state or deletion of an object. It is not stored.',
    object({ object: text('For example, pod/web-7f.'), namespace: text('Namespace of the object.') }, 'object'),
    {
      sentences: list(
        object({
          text: text('Human-readable text.'),
          depth: count('1 if this sentence gives the cause of the previous one.'),
          part: text('state for the present state, or action for what to do. Absent for crashes and changes.'),
          level: count('Within the state: it is a cause of the nearest preceding sentence with a lower level.'),
          revision: count('The operation that the sentence describes.'),
          lines: list(text('The last log lines of the crash that the sentence describes.')),
        }),
      ),
    },
  ),
  Reversal: kind(
    'A request to undo a change or restore a state, with the permissions of the requesting user. It is not stored.',
    object({
      ...scope,
      revision: count('Undo this operation.'),
      command: flag('Also undo the other operations of the same command.'),
      last: flag('Undo the last command of the requesting user.'),
      to: moment('Restore the objects, or else the namespace, to this state.'),
      discardData: flag('The data of volumes and snapshots may be deleted, and so may objects with finalizers.'),
      reason: text('Reason to record in the log.'),
      digest: text('Digest from a dry run. Nothing is changed if the changes would now differ.'),
    }),
    {
      changes,
      message: text('The message that is recorded in the log.'),
      obstacles: list(object({ ...name, message: text('Why nothing was changed.') })),
      notes: list(text('Notes on objects that are not restored exactly, or are left unchanged.')),
      unfinished: list(object({ ...name, message: text('Why the changes leave this object out, and what to do.') })),
      digest: text('Digest of the changes.'),
      revision: count('Revision of the resulting operation; absent when nothing was changed.'),
    },
  ),
}
