using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;
using StreamCoord.Tables;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Previews;
using StreamCoord.Tables.Translation;

namespace StreamCoord.Grains.Tables;

/// <inheritdoc cref="ITablePreviews"/>
internal sealed class TablePreviews(TableServices services, TopicStore store, BrokerSettingsInForce settings) : ITablePreviews
{
    public async Task<ProposedTable?> ProposeAsync(string topic, string? mode, CancellationToken stop)
    {
        await services.Nodes.SyncAsync();
        if (await store.ReadAsync(topic) is not { IsBeingDeleted: false } stored)
        {
            return null;
        }
        (var found, TableState? state) = (TableTopic.Of(topic, stored), (await services.Nodes.ReadAsync(stored.TopicId)).State);
        mode = found.IsOn ? found.Mode : mode;
        bool isUpsert = state?.IsUpsert
            ?? (mode is null ? TableTopicRule.IsCompacted(settings.Current.Complete(stored.Configs)) : mode == TableModes.Upsert);
        var rules = new RowRules(state?.Layout ?? TableLayout.Second, isUpsert, Decodes: true);
        try
        {
            return await services.Previews.RunAsync(() => DraftAsync(found, stored.PartitionCount, state, rules, stop), stop);
        }
        catch (Exception failure) when (failure is RegistryException or SchemaException)
        {
            throw new TableException($"No columns can be proposed for topic '{topic}'. {failure.Message}", failure);
        }
    }

    public async Task<PrintedRows?> ReadRowsAsync(string topic, bool isErrors, int skipped, CancellationToken stop)
    {
        if (await store.ReadAsync(topic) is not { IsBeingDeleted: false } stored)
        {
            return null;
        }
        TableState? state = (await services.Nodes.ReadAsync(stored.TopicId)).State;
        if ((isErrors ? state?.Errors : state?.Rows) is not { Metadata: var metadata })
        {
            return TableTopic.Of(topic, stored).IsOn ? new([], []) : null;
        }
        TableFolder folder = TableLibraries.FindObstacle() is { } obstacle
            ? throw new TableException(obstacle)
            : services.Stores.Open(state!.Owner, state.Id);
        return await services.Previews.RunAsync(
            () => NewestRows.ReadAsync(folder, metadata, skipped, services.Threads.RunAsync, stop),
            stop
        );
    }

    private async Task<ProposedTable> DraftAsync(TableTopic topic, int count, TableState? state, RowRules rules, CancellationToken stop)
    {
        var partitions = new TablePartitions(topic, services);
        TableContext context = services.ContextOf(topic, partitions);
        using var sample = new RecordSample(context);
        await sample.ReadAsync(await Task.WhenAll(Enumerable.Range(0, count).Select(partitions.DescribeAsync)), state);
        TopicSchemas schemas = await partitions.SyncSchemasAsync();
        Column? present = state?.Rows is { } rows
            ? MetadataFile.Read(await services.Stores.Open(state.Owner, state.Id).ReadAsync(rows.Metadata, stop)).Schema
            : null;
        return await context.ComputeAsync(() => TableDraft.Of(sample, schemas, rules, present));
    }
}
