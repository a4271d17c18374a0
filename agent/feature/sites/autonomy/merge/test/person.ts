import type { Client } from '../../../../../../api/client/client.ts'
import { createClient } from '../../../../../../api/local/in-process-client.ts'
import type { LocalApi } from '../../../../../../api/local/local-api.ts'
import type { UserInfo } from '../../../../../../api/object/user.ts'
import type { Registry } from '../../../../../../api/resource/registry.ts'

/** A client whose transactions look like those of a request over HTTP, so that a branch records them. */
export function personClient({ registry, actions }: LocalApi, user: UserInfo): Client {
  const commit: Registry['commit'] = (draft, context, message) =>
    registry.commit(draft, { ...context, user, isTrusted: false }, message)
  const untrusted = new Proxy(registry, {
    get(_, name) {
      const member = name === 'commit' ? commit : Reflect.get(registry, name)
      return typeof member === 'function' ? member.bind(registry) : member
    },
  })
  return createClient(untrusted, actions, user.name)
}
