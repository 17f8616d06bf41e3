using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>Accepts only tombstones for the topics of a team that has reached its limit of stored bytes.</summary>
internal sealed class TeamCheck(IServiceProvider services) : IAppendCheck
{
    // Resolved late, because the teams depend on the partitions.
    private readonly Lazy<ITeamSpace?> _space = new(services.GetService<ITeamSpace>, LazyThreadSafetyMode.PublicationOnly);

    public bool AppliesTo(string topic, TopicSettings config) => _space.Value?.FindRefusal(topic) is not null;

    public Verdict Check(ClientAppend append) =>
        _space.Value!.FindRefusal(append.Topic) is { } refusal && !HasOnlyTombstones(append) ? new(refusal) : default;

    // The log refuses what cannot be read.
    private static bool HasOnlyTombstones(ClientAppend append)
    {
        var batches = new BatchSequence(append.Request.Data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch, append.Log.Appends.DecompressedBytesMax);
            while (records.MoveNext(out RecordView record))
            {
                if (record.Key.IsNull || !record.Value.IsNull)
                {
                    return false;
                }
            }
        }
        return true;
    }
}

/// <summary>Knows which teams have no room for records. Thread-safe.</summary>
internal interface ITeamSpace
{
    /// <summary>Returns the reply to a topic's new records, or null if it takes them. Called for every append, so it is cheap.</summary>
    AppendReply? FindRefusal(string topic);
}
