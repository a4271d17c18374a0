/** Text with values of the request in it. Each controller's own variable syntax is translated into this form. */

/** `authority` is the Host header, and `target` is the path with the query. Both are as the client sent them. */
export type RequestValue =
  | 'scheme'
  | 'host'
  | 'authority'
  | 'port'
  | 'method'
  | 'client'
  | 'target'
  | 'escapedTarget'
  | 'currentTarget'
  | 'path'
  | 'query'
  | 'questionMark'
  | 'requestId'
  | 'receivedForwardedFor'
  | 'user'
  | 'certificateStatus'
  | 'certificateSubject'
  | 'certificateIssuer'
  | 'escapedCertificate'

export type Variable =
  | { of: RequestValue }
  | { of: 'header' | 'cookie' | 'parameter'; name: string }
  /** A group of a rewrite's or the path's pattern, from 1 to 9. */
  | { of: 'group'; number: number }

export type Template = string | (string | Variable)[]

export const partsOf = (template: Template): (string | Variable)[] =>
  typeof template === 'string' ? [template] : template

/** A header whose template has variables is left out if its value is empty. */
export interface Header {
  name: string
  value: Template
}

/** In a request, `set` and `remove` also remove the names that differ only in their punctuation. */
export interface HeaderEdits {
  set?: Header[]
  add?: Header[]
  remove?: string[]
}
