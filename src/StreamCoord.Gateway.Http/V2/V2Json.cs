using System.Text.Json;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Schemas;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Writes v2 responses in the Confluent REST Proxy's format.</summary>
internal static class V2Json
{
    /// <summary>Sends a response with the negotiated content type.</summary>
    public static Task AnswerAsync(HttpContext context, Action<Utf8JsonWriter> write) =>
        JsonReply.WriteAsync(context, StatusCodes.Status200OK, write, MediaTypes.AnswerTo(context.Request));

    /// <summary>Writes the produce results in request order.</summary>
    public static void WriteOutcomes(Utf8JsonWriter writer, IReadOnlyList<ProduceOutcome> outcomes, RecordEncoders encoders)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("offsets");
        foreach (ProduceOutcome outcome in outcomes)
        {
            writer.WriteStartObject();
            WriteOutcome(writer, outcome);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
        WriteSchemaId(writer, "key_schema_id", encoders.Key);
        WriteSchemaId(writer, "value_schema_id", encoders.Value);
        writer.WriteEndObject();
    }

    /// <summary>Writes an object with a <c>partitions</c> array of topic and partition pairs.</summary>
    public static void WritePartitions(Utf8JsonWriter writer, IEnumerable<TopicPartition> partitions)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("partitions");
        foreach (TopicPartition partition in partitions)
        {
            writer.WriteStartObject();
            writer.WriteString("topic", partition.Topic);
            writer.WriteNumber("partition", partition.Partition);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private static void WriteOutcome(Utf8JsonWriter writer, ProduceOutcome outcome)
    {
        if (outcome.Error is { } error)
        {
            writer.WriteNull("partition");
            writer.WriteNull("offset");
            writer.WriteNumber("error_code", error.ConfluentCode);
            writer.WriteString("error", error.Detail);
            return;
        }
        writer.WriteNumber("partition", outcome.Partition);
        writer.WriteNumber("offset", outcome.Offset.Value);
        writer.WriteNull("error_code");
        writer.WriteNull("error");
    }

    private static void WriteSchemaId(Utf8JsonWriter writer, string name, RecordEncoder? encoder)
    {
        if (encoder is null)
        {
            writer.WriteNull(name);
        }
        else
        {
            writer.WriteNumber(name, encoder.Version.Id);
        }
    }
}
