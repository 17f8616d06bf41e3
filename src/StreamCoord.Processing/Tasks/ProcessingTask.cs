using StreamCoord.Processing.Operators;
using StreamCoord.Processing.Serialization;
using StreamCoord.Processing.Stores;
using StreamCoord.Processing.Topologies;

namespace StreamCoord.Processing.Tasks;

/// <summary>
/// Runs one sub-topology for one partition: processes records, updates stores and buffers output. Uses no clock or network, so the same
/// input gives the same output. Not safe for concurrent use.
/// </summary>
/// <remarks>
/// Table updates are coalesced per key until <see cref="Flush"/>, so fewer commits produce less output. The task is unusable after an
/// exception.
/// </remarks>
internal sealed class ProcessingTask : IDisposable
{
    private readonly TaskContext _context;
    private readonly SourceReader[] _sources;
    private readonly TopicPartition[] _partitions;
    private readonly TaskStore[] _stores;
    private readonly SubTopology _topology;

    /// <summary>Creates a task with empty stores.</summary>
    public ProcessingTask(SubTopology topology, string applicationId, int partition, UnreadableRecordPolicy unreadable)
    {
        (_topology, _context) = (topology, new TaskContext(applicationId, partition, unreadable));
        _partitions = [.. topology.Sources.Select(source => new TopicPartition(source.TopicOf(applicationId), partition))];
        _stores = [.. topology.Stores.Select(_context.StoreOf)];
        _sources = [.. topology.Sources.Select(source => source.Create(_context))];
    }

    /// <summary>The partitions that it reads; a source's number is its index here.</summary>
    public IReadOnlyList<TopicPartition> Partitions => _partitions;

    /// <summary>Its stores.</summary>
    public IReadOnlyList<TaskStore> Stores => _stores;

    /// <summary>The unsent output. The caller clears it after sending.</summary>
    public OutputBuffer Output => _context.Output;

    /// <summary>The task's record counters.</summary>
    public TaskCounters Counters => _context.Counters;

    /// <summary>
    /// The stream time: the highest timestamp of a stream record, in milliseconds since 1970, or -1. When resuming a task, set it before
    /// the first record.
    /// </summary>
    public long StreamTimeMs
    {
        get => _context.StreamTimeMs;
        set => _context.StreamTimeMs = value;
    }

    /// <summary>Whether an input partition belongs to a repartition topic, so that only this task reads it.</summary>
    public bool IsRepartition(TopicPartition partition) => _topology.Sources[Array.IndexOf(_partitions, partition)].IsInternal;

    /// <summary>Finds a store by name.</summary>
    public TaskStore StoreOf(string name) => _context.StoreOf(_topology.Stores.First(store => store.Name == name));

    /// <summary>Processes a record.</summary>
    /// <exception cref="ProcessingException">The record is unreadable, or application code threw an exception.</exception>
    public void Process(int source, in SourceRecord record)
    {
        try
        {
            _sources[source].Read(record);
        }
        catch (UnreadableRecordException unreadable) when (unreadable.InnerException is SerdePendingException pending)
        {
            // No operator has seen the record, so the caller can repeat it.
            throw new SerdePendingException(pending.Message, pending.Ready);
        }
        catch (UnreadableRecordException unreadable)
        {
            throw new ProcessingException(
                $"The record at offset {record.Offset} of {_partitions[source]} cannot be read: "
                    + $"{unreadable.Message} Give the topology a serde that reads it, "
                    + $"or set {nameof(ProcessingOptions.UnreadableRecords)} to {UnreadableRecordPolicy.Skip}.",
                unreadable.InnerException
            );
        }
#pragma warning disable CA1031 // The app's own code may throw anything.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            throw new ProcessingException(
                $"The record at offset {record.Offset} of {_partitions[source]} cannot be processed: {failure.Message}",
                failure
            );
        }
    }

    /// <summary>Writes the changes of all stores, and their downstream results, to the output.</summary>
    /// <exception cref="ProcessingException">Application code threw an exception.</exception>
    public void Flush()
    {
        try
        {
            // Each store comes after those it depends on.
            foreach (TaskStore store in _stores)
            {
                store.Flush();
            }
        }
#pragma warning disable CA1031 // The app's own code may throw anything.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            throw new ProcessingException($"The changes of a table cannot be processed: {failure.Message}", failure);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _context.Dispose();
}
