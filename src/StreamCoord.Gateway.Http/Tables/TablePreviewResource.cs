using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Security;
using StreamCoord.Tables;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>Shows a table's newest rows, and proposes its columns.</summary>
internal static class TablePreviewResource
{
    public static async Task<TableRowSample> GetRowsAsync(HttpContext context)
    {
        (string topic, bool isErrors) = (
            RequestParameters.Topic(context),
            RequestParameters.Choice(context, "namespace", "default", "errors") == "errors"
        );
        int skipped = RequestParameters.Number(context, "offset", 0, 0, PrintedRows.SkippedMax);
        await context.CallTablesAsync(tables => tables.LoadAsync(topic, isErrors, context.RequestAborted));
        PrintedRows found = await context.CallAsync(
            (ITablePreviews tables) => tables.ReadRowsAsync(topic, isErrors, skipped, context.RequestAborted)
        ) ?? throw TableCalls.NoTable(topic);
        int next = skipped + PrintedRows.PageRows;
        return new(found.Columns, found.Rows) { Next = found.HasOlder && next <= PrintedRows.SkippedMax ? next : null };
    }

    public static async Task<TableProposal> ProposeAsync(HttpContext context)
    {
        string topic = RequestParameters.Topic(context);
        string? mode = RequestParameters.Query(context, "mode") is null
            ? null
            : RequestParameters.Choice(context, "mode", TableModes.Append, TableModes.Upsert);
        ProposedTable found = await context.CallAsync((ITablePreviews tables) => tables.ProposeAsync(topic, mode, context.RequestAborted))
            ?? throw new RequestException(
                GatewayErrors.NotFound($"There is no topic '{topic}'. Create it with 'streamcoord topics create {topic}'.")
            );
        if (found is { HasSubject: true, Schema: not null })
        {
            // The proposal contains the registered schema.
            context.RequireSubject(AclOperation.Read, found.Subject);
        }
        return new(
            found.Mode,
            found.Exists,
            [.. found.Columns.Select(column => new TableColumn(column.Name, column.Type))],
            found.Subject,
            found.HasSubject,
            found.Schema,
            [.. NotesOf(found).OfType<string>()]
        );
    }

    private static bool IsKafkas(string column) => column.StartsWith("kafka_", StringComparison.Ordinal);

    private static string?[] NotesOf(ProposedTable table) =>
        [
            table is { Records: 0, HasSubject: false }
                ? "The topic has no records and no schema. For columns of plain JSON, produce some records first."
                : $"The sample has {Counted.Of(table.Records, "record")}.",
            table.Schema is null
                ? null
                : $"A JSON Schema for them will be registered as '{table.Subject}'. Producers and consumers do not change.",
            table.HasTooManyFields
                ? "They have too many fields, so only the most frequent get columns. For the others, query kafka_rest, or write each "
                    + "type of record to its own topic."
                : null,
            table.HasUntypedEvents
                ? "Debezium sends them without schemas, so times are numbers, and decimals are Base64: 19.99 is 'B88='. For SQL types, set "
                    + "value.converter.schemas.enable=true in the connector, and take a new snapshot."
                : null,
            table is { Schema: not null } && table.Columns.Any(column => column.Type == "long" && !IsKafkas(column.Name))
                ? "A field with only whole numbers in the sample is a long. So is one with numbers that a double would round, unless "
                    + "it has more fractions than those. A fraction in a long field is kept in kafka_rest, and reported."
                : null,
            table.RestRows == 0 ? null : $"With values that only the column kafka_rest holds: {Counted.Of(table.RestRows, "record")}.",
            table is { RestRows: > 0, HasOwnSchema: true } ? $"To give them columns, register a new version of '{table.Subject}'." : null,
            table.HasChangeEvents ? "They are Debezium's change events. The table gets the rows in 'after', without the envelope." : null,
            table.Columns.Any(column => column.Name == "kafka_value") ? "Most are not JSON objects, so kafka_value has their bytes." : null,
            table.BadRecords == 0 ? null : $"{Counted.Of(table.BadRecords, "record")} would go to the table of errors. {table.BadReason}",
            table switch
            {
                { Exists: true, Columns: [] } => "No other columns are proposed.",
                { Exists: true } => "The columns appear with the next record, and only later rows fill them. A field with a new type "
                    + "leaves its old column null. To fill all rows, run 'tables delete' afterwards, which rebuilds the table from the "
                    + "records that the topic still has.",
                { Mode: TableModes.Upsert } => "The table gets one row for each key (upsert).",
                _ => "The table gets one row for each record (append).",
            },
        ];
}
