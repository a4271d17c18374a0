/** To be thrown in place of an error that tells why nothing can listen at an address: names the flag that chooses another. */
export function refusedAddress(error: unknown, flag: string): Error {
  const { message } = error as Error
  return new Error(`${message.replace(/[.?]?$/, '')}; ${flag} chooses another address and port`, { cause: error })
}
