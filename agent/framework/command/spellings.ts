/** The words that every command accepts for each other. The help shows only the declared name. */

/** Each standard verb, with the words that other tools use for it. */
export const verbSynonyms: Readonly<Record<string, readonly string[]>> = {
  list: ['ls'],
  show: ['describe'],
  add: ['create'],
  remove: ['delete', 'rm'],
}

/** These work in the singular and in the plural. `log` is left out: `skein logs` is another command. */
const nouns: readonly string[] =
  'backup certificate conflict image incident ingress key manifest node pool rollout secret site snapshot token user volume'.split(
    ' ',
  )

const families: readonly (readonly string[])[] = [
  ...Object.entries(verbSynonyms).map(([verb, synonyms]) => [verb, ...synonyms]),
  ...nouns.map((noun) => [noun, noun.endsWith('s') ? `${noun}es` : `${noun}s`]),
]

export function otherSpellings(word: string): string[] {
  return families.find((family) => family.includes(word))?.filter((other) => other !== word) ?? []
}
