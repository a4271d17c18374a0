import type { EntryChoice } from '../../../../framework/command/cluster-connection.ts'
import { CommandError } from '../../../../framework/command.ts'
import type { Directory } from '../protocol/messages.ts'

type Nodes = Directory['nodes']

/** The nodes that a command may dial, from those in the profile's file and in its cache. */
export function entryNodes(
  inFile: Nodes,
  cached: Nodes,
  { avoided = [], preferred, distrustsCache }: EntryChoice,
): Nodes {
  const allowed = (nodes: Nodes) => nodes.filter(({ name }) => !avoided.includes(name))
  // A wrong address is harmless, because the handshake proves the key.
  const confirmed = inFile.flatMap(({ key, name }) => cached.filter((one) => one.key === key && one.name === name))
  const lists = (distrustsCache ? [confirmed, inFile] : [cached]).map(allowed)
  const named = [...lists.flat(), ...allowed(cached), ...allowed(inFile)].find(({ name }) => name === preferred)
  const nodes = named ? [named] : lists.find(({ length }) => length > 0)
  if (nodes) return nodes
  throw new CommandError(
    `this profile lists no node except ${avoided.join(', ')}: use a newer profile, or name a node that it has learned of since with --node`,
  )
}
