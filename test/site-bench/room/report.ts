/** Counters by name. As a rate, each is per second. */
export type Costs = Record<string, number>

export interface RoomResult {
  /** The rates of each idle server. Packets are those that it sends, unless the name says otherwise. */
  costs: Map<string, Costs>
  /** A server is listed under the first role that names it. */
  roles: Record<string, string[]>
  /** The database's server. */
  primary: string
  /** From its power cut until the database runs on another server. */
  failoverSeconds: number
}

export function rates({ seconds: from, ...before }: Costs, { seconds: to, ...after }: Costs): Costs {
  return Object.fromEntries(
    Object.entries(after).map(([name, count]) => [name, (count - before[name]!) / (to! - from!)]),
  )
}

/** One row for each role, with the mean of its servers. */
export function rowsOf(site: string, { costs, roles, primary }: RoomResult): Record<string, string>[] {
  const named = Object.entries({ ...roles, database: [primary], other: [...costs.keys()] })
  const groups = Map.groupBy(costs, ([name]) => named.find(([, names]) => names.includes(name))![0])
  return named.flatMap(([role]) => {
    const servers = groups.get(role)?.map(([, own]) => own)
    if (!servers) return []
    const mean = (name: string): string =>
      (servers.reduce((sum, own) => sum + own[name]!, 0) / servers.length).toFixed(name.includes('CPU') ? 2 : 1)
    const means = Object.keys(servers[0]!).map((name) => [name, mean(name)])
    return { site, role: `${role} (${servers.length})`, ...Object.fromEntries(means) }
  })
}
