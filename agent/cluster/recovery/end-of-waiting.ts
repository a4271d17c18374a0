import type { AwaitedNode } from '../rpc.ts'

/** For the confirmation of a command that admits or gives up these nodes. Volumes wait only for awaited full peers. */
export function endOfWaiting(awaited: readonly AwaitedNode[], names: readonly string[]): string[] {
  if (!awaited.some(({ name, role }) => role !== 'edge' && names.includes(name))) return []
  return [
    'let volumes start once no full peer is awaited, without the data on servers that joined after the backup: let those rejoin with a token first',
  ]
}
