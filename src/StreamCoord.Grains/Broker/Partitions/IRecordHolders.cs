using StreamCoord.Log;

namespace StreamCoord.Grains.Partitions;

/// <summary>A feature whose readers retention and compaction wait for. Thread-safe.</summary>
internal interface IRecordHolders
{
    /// <summary>Called before each replica's maintenance. Never fails: a reader whose position is unknown holds everything.</summary>
    Task<RecordHolds> FindAsync(TopicId topicId, int partition);
}
