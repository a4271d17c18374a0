/** The providers at which a browser can sign in. Failures are thrown as ApiError, with a message for the user. */
export interface SingleSignOn {
  names(): string[]
  begin(name: string, redirectUri: string): Promise<SignInAttempt>
}

export interface SignInAttempt {
  /** The provider's sign-in page. */
  url: string
  /** `query`: the query string with which the provider sent the browser back. */
  finish(query: string): Promise<Grant>
}

/** A signed-in user's tokens. They stay in this node's memory. */
export interface Grant {
  /** The current ID token. */
  readonly token: string
  /** Renews the ID token if that is due. Waits only if the token is about to expire, and never rejects. */
  keepFresh(): Promise<void>
}
