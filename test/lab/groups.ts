/** The group of a long test that SKEIN_GROUP names, or all of them if it is not set. */
export function selectGroups<Group extends { name: string }>(groups: readonly Group[]): Group[] {
  const wanted = process.env.SKEIN_GROUP
  const selected = groups.filter(({ name }) => !wanted || name === wanted)
  if (selected.length === 0)
    throw new Error(`SKEIN_GROUP is ${wanted}, but must be one of ${groups.map(({ name }) => name).join(', ')}`)
  return selected
}
