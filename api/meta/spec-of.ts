/**
 * Returns the spec, and creates it if it is missing.
 * This matches Go, where an omitted spec is a zero-valued struct and so still gets its defaults.
 */
export const specOf = <S extends object>(object: { spec?: S }): S => (object.spec ??= {} as S);
