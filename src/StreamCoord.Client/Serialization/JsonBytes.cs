namespace StreamCoord.Processing.Serialization;

/// <summary>What other producers put before a record's JSON.</summary>
internal static class JsonBytes
{
    /// <summary>Skips a byte order mark.</summary>
    /// <exception cref="FormatException">The bytes begin with a schema id.</exception>
    public static ReadOnlySpan<byte> Unwrap(ReadOnlySpan<byte> bytes) =>
        bytes is [0, _, _, _, _, ..]
            ? throw new FormatException("It is not JSON, and may begin with a schema id. Add the registry's serde with AddSerde.")
            : StrictText.WithoutMark(bytes);
}
