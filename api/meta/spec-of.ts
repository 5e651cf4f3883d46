/**
 * Returns the spec, and creates it if it is missing.
 * In Go, an omitted struct exists as a zero value, so it still gets defaults.
 */
export const specOf = <S extends object>(object: { spec?: S }): S => (object.spec ??= {} as S);
