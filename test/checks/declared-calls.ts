import { join } from 'node:path'
import type { ByteStreamCall, ItemStreamCall, JsonCall } from '../../agent/framework/admin-rpc.ts'
import { root } from './source-files.ts'

export type DeclaredCall = JsonCall<object, unknown> | ByteStreamCall<object> | ItemStreamCall<object, unknown>

/** All admin calls, by name. */
export async function declaredCalls(): Promise<DeclaredCall[]> {
  const calls = new Set<DeclaredCall>()
  for (const file of new Bun.Glob('**/rpc.ts').scanSync({ cwd: join(root, 'agent'), absolute: true }))
    for (const exported of Object.values<DeclaredCall>(await import(file))) if (exported.policy) calls.add(exported)
  return [...calls].sort((a, b) => (a.name < b.name ? -1 : 1))
}
