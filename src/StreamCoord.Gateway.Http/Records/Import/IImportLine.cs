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

    /// <summary>Whether a bare CR ends a line in a text without any LF. True for formats whose lines cannot contain CR.</summary>
    bool MayEndInReturns => false;

    /// <summary>Called after the last line.</summary>
    /// <exception cref="LineException">The input ends in the middle of a record.</exception>
    void End() { }
}
