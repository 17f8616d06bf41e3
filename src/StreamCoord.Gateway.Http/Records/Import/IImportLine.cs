namespace StreamCoord.Gateway.Http.Records;

/// <summary>Turns one line of an import into a record of a batch.</summary>
internal interface IImportLine
{
    /// <summary>Processes a line, without its line feed.</summary>
    /// <param name="line">The line; not used after the call has returned its task.</param>
    /// <param name="timestampMs">The default record timestamp, in Unix milliseconds.</param>
    /// <exception cref="LineException">The line is not a valid record.</exception>
    /// <exception cref="RequestException">An earlier append failed.</exception>
    ValueTask TakeAsync(ReadOnlyMemory<byte> line, long timestampMs);
}
