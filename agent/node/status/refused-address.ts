/** Adds to a listen error the flag that selects another address. */
export function refusedAddress(error: unknown, flag: string): Error {
  const { message } = error as Error
  return new Error(`${message.replace(/[.?]?$/, '')}; use ${flag} to choose another address and port`, { cause: error })
}
