import { expect, test } from 'bun:test'
import { Contacts } from './contact.ts'

test('only a lasting link counts as contact', () => {
  const contacts = new Contacts()
  contacts.observe(new Set(['a']), 0)
  expect(contacts.silentMs('a', 5000)).toBeUndefined()
  expect(contacts.silentMs('a', 15_000)).toBe(0)
  contacts.observe(new Set(), 20_000)
  contacts.observe(new Set(['a']), 90_000)
  contacts.observe(new Set(), 92_000)
  expect(contacts.silentMs('a', 100_000)).toBe(80_000)
})
