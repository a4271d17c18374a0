/** Untrusted text as one line for a terminal or an alert: without control characters, line separators and changes of direction. */
export const printable = (text: string): string => text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]+/gu, ' ')

/** For names that their owners choose. It marks invisible characters, so that one name cannot pass for another. */
export const printableName = (name: string): string => printable(name.replace(/\p{C}/gu, '?'))
