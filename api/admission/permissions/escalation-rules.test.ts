/** The rules of rbac-escalation.ts as a table. rbac-escalation.test.ts goes through a real API server. */
import { expect, test } from 'bun:test'
import { checkEscalation, type EscalationAuthorizer } from './rbac-escalation.ts'

const reading = (resource: string) => ({
  metadata: {},
  rules: [{ verbs: ['get'], apiGroups: [''], resources: [resource] }],
})
const [held, secrets] = [reading('pods'), reading('secrets')]
const aggregated = { metadata: {}, aggregationRule: { clusterRoleSelectors: [{}] } }
const binding = (kind: string, name: string) => ({ roleRef: { kind, name } })
const user = { name: 'ann', groups: [] }
const staged = { context: { user, isStaged: true } }

test.each<[string, object, object, string, string | undefined]>([
  ['roles', held, {}, '', undefined],
  ['roles', secrets, {}, '', 'not currently held'],
  ['roles', secrets, { definition: { group: 'example.com', resource: 'roles' } }, '', undefined],
  ['roles', secrets, {}, 'escalate roles ', undefined],
  ['roles', secrets, {}, 'escalate roles mine', 'not currently held'],
  ['roles', secrets, { isNamed: true }, 'escalate roles mine', undefined],
  ['roles', secrets, { current: held }, 'escalate roles mine', undefined],
  ['roles', held, { current: secrets }, '', undefined],
  ['roles', secrets, { current: { ...secrets, metadata: { finalizers: ['a'] } } }, '', undefined],
  ['clusterroles', aggregated, {}, '', 'cluster-admin'],
  ['clusterroles', held, { current: aggregated }, '', 'cluster-admin'],
  ['rolebindings', binding('Role', 'pods'), {}, '', undefined],
  ['rolebindings', binding('Role', 'pods'), staged, '', 'not currently held'],
  ['rolebindings', binding('ClusterRole', 'pods'), staged, '', undefined],
  ['rolebindings', binding('Role', 'absent'), {}, '', 'not found'],
  ['rolebindings', binding('Role', 'secrets'), {}, 'bind roles secrets', undefined],
  ['rolebindings', binding('ClusterRole', 'secrets'), {}, 'bind roles secrets', 'not currently held'],
])('a user who may read pods writes %s, case %#', (resource, object, more, permission, refusal) => {
  const authorizer: EscalationAuthorizer = {
    authorize: ({ isResource, verb, resource, name }) => ({
      allowed: isResource && `${verb} ${resource} ${name}` === permission,
      reason: '',
    }),
    rulesFor: (_, namespace) => (namespace === 'shop' ? held.rules : []),
    rulesOfRole: (_kind, _namespace, name) => (name === 'absent' ? undefined : reading(name).rules),
  }
  const definition = { group: 'rbac.authorization.k8s.io', resource }
  const request = {
    definition,
    context: { user },
    namespace: 'shop',
    name: 'mine',
    view: { get: () => ({ object: secrets }) },
    ...more,
  }
  const check = () => checkEscalation(authorizer, request as never, object as never)
  if (refusal) expect(check).toThrow(refusal)
  else expect(check).not.toThrow()
})
