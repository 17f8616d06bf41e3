using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Schemas;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Tables;

/// <summary>What the tables of a silo share. Thread-safe.</summary>
internal sealed record TableServices(
    TableOptions Options,
    TableNodes Nodes,
    TableStores Stores,
    TableThreads Threads,
    TopicImages Images,
    ISchemaRegistry Schemas,
    IGrainFactory Grains,
    IdSource Ids,
    TimeProvider Time,
    Attempts Attempts
)
{
    /// <summary>Each running append holds a commit's rows in memory. A small heap has room for one.</summary>
    public SemaphoreSlim Appends { get; } = new(TableOptions.HeapBytes < 1L << 30 ? 1 : 2);

    /// <summary>A merge holds its result, and one of its inputs.</summary>
    public SemaphoreSlim Merges { get; } = new(1);

    /// <summary>Opening an upsert table, or copying a restored one, holds one file at a time.</summary>
    public SemaphoreSlim Openings { get; } = new(2);

    /// <summary>A verification holds one file at a time.</summary>
    public SemaphoreSlim Checks { get; } = new(1);

    /// <summary>A preview holds one file, or a sample of records.</summary>
    public SemaphoreSlim Previews { get; } = new(1);

    public TableContext ContextOf(TableTopic topic, TablePartitions partitions) =>
        new(topic.Name, partitions, Nodes.LedgerOf(topic), Stores, Options)
        {
            Time = Time,
            NewId = Ids.Invoke,
            Compute = Threads.RunAsync,
            IsUpsert = topic.Mode == TableModes.Upsert,
            RetentionMs = topic.RetentionMs,
            Decodes = topic.Decodes,
            Partitioning = topic.Partitioning,
        };
}
