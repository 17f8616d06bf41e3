using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>A producer's proof that it holds a lock: the same fencing token on all its records, or its client id. Immutable.</summary>
/// <param name="Token">The token in the record headers, or null if they have none.</param>
/// <param name="ClientId">The producer's client id, or null.</param>
/// <param name="Problem">Why the headers are invalid, or null if they are valid.</param>
internal readonly record struct FenceClaim(Zxid? Token, string? ClientId, string? Problem)
{
    /// <summary>Reads the headers of all records. Malformed batches yield no token; the log rejects them with its own error.</summary>
    public static FenceClaim Read(AppendRequest request, int decompressedBytesMax)
    {
        (Zxid? token, bool isFirst) = (null, true);
        var batches = new BatchSequence(request.Data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch, decompressedBytesMax);
            while (records.MoveNext(out RecordView record))
            {
                if (!TryFindToken(record, out Zxid? found))
                {
                    return new FenceClaim(null, null, $"A record's header {FenceHeader.Name} is not the czxid of a znode.");
                }
                if (!isFirst && found != token)
                {
                    return new FenceClaim(null, null, $"The records in one request have different {FenceHeader.Name} headers.");
                }
                (token, isFirst) = (found, false);
            }
        }
        return new FenceClaim(token, request.ClientId, null);
    }

    /// <summary>True if the claim matches the lock holder.</summary>
    public bool IsOf(FenceHolder holder) =>
        Problem is null && (Token is { } token ? token == holder.Czxid : ClientId is { Length: > 0 } && ClientId == holder.Identifier);

    /// <summary>Describes the claim for error messages.</summary>
    public override string ToString() =>
        Problem
        ?? (
            Token is { } token ? $"The records carry the token {token}."
            : ClientId is null ? "The records have no token or client id."
            : $"The records come from client '{ClientId}'."
        );

    private static bool TryFindToken(in RecordView record, out Zxid? token)
    {
        token = null;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.NameUtf8.SequenceEqual(FenceHeader.NameUtf8))
            {
                bool isToken = FenceHeader.TryRead(header.Value.Span, out Zxid found);
                token = found;
                return isToken;
            }
        }
        return true;
    }
}
