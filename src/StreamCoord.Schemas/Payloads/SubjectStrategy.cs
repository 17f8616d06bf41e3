using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Payloads;

/// <summary>What the subject of a key or value is named after.</summary>
internal enum SubjectStrategy
{
    TopicName,
    RecordName,
    TopicRecordName,
}

internal static class SubjectStrategies
{
    /// <summary>Takes the full name of one of Confluent's three classes.</summary>
    public static SubjectStrategy OfClass(string name) =>
        Enum.Parse<SubjectStrategy>(name.AsSpan()[(name.LastIndexOf('.') + 1)..^"Strategy".Length]);

    /// <exception cref="SchemaException">The strategy needs a record name, and there is none.</exception>
    public static string SubjectOf(this SubjectStrategy strategy, string topic, bool isKey, string? recordName = null) =>
        strategy switch
        {
            SubjectStrategy.TopicName => isKey ? $"{topic}-key" : $"{topic}-value",
            _ when recordName is null => throw new SchemaException("The subject name strategy needs a schema with a record name or title."),
            SubjectStrategy.RecordName => recordName,
            _ => $"{topic}-{recordName}",
        };
}
