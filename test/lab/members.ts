import { test } from 'bun:test'

/**
 * Declares one test for each private member of a package. `members` maps its path, such as `io.onmessage`, to its `typeof`
 * and to what Skein needs from it.
 */
export function testMembers(owner: string, object: () => unknown, members: Record<string, [string, string]>): void {
  for (const [path, [type, need]] of Object.entries(members)) {
    test(`${owner}.${path} ${need}`, () => {
      const value = path.split('.').reduce((parent, name) => (parent as Record<string, unknown>)?.[name], object())
      if (typeof value !== type)
        throw new Error(`${owner}.${path} is ${typeof value}. Skein needs the ${type} that ${need}.`)
    })
  }
}
