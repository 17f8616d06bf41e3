using StreamCoord.Shares;

namespace StreamCoord.Records;

/// <summary>Reads the records that a share group has locked for a member, or listed. Stateless.</summary>
public static class AcquiredRecords
{
    /// <summary>Enumerates the locked records. They stay valid until the data is disposed.</summary>
    public static IEnumerable<(RecordSlice Record, int DeliveryCount)> Read(this TakenRecords taken)
    {
        int range = 0;
        for (Memory<byte> rest = taken.Data.Bytes; BatchHeader.TryRead(rest.Span, out BatchHeader header); rest = rest[header.SizeBytes..])
        {
            // Not disposed, because the caller keeps the records.
            var cursor = new RecordCursor(rest);
            while (range < taken.Acquired.Count && cursor.MoveNext(out RecordSlice record))
            {
                if (record.Offset.Value >= taken.Acquired[range].First)
                {
                    yield return (record, taken.Acquired[range].DeliveryCount);
                    range += record.Offset.Value == taken.Acquired[range].Last ? 1 : 0;
                }
            }
        }
    }

    /// <summary>Pairs listed jobs with their records, which stay valid until the data is disposed. A deleted record is null.</summary>
    public static IEnumerable<(ListedJob Job, RecordSlice? Record)> Read(this JobList list)
    {
        Memory<byte> rest = list.Data.Bytes;
        foreach (ListedJob job in list.Jobs)
        {
            if (BatchHeader.TryRead(rest.Span, out BatchHeader header) && header.BaseOffset.Value == job.Offset)
            {
                yield return (job, new RecordCursor(rest).MoveNext(out RecordSlice record) ? record : null);
                rest = rest[header.SizeBytes..];
            }
            else
            {
                yield return (job, null);
            }
        }
    }
}
