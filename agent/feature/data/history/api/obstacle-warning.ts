/** An HTTP warning has only a text. The plugin of release 0.6.0 looks for this prefix, so it is wire format: do not reword it. */
const obstaclePrefix = 'nothing was changed: '

/** The warning that repeats an obstacle of an undo or restore, for clients that do not read the response's status. */
export const encodeObstacleWarning = (text: string): string => obstaclePrefix + text

/** `line` is a warning as kubectl prints it. */
export const isObstacleWarning = (line: string): boolean => line.includes(obstaclePrefix)
