using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace StreamCoord.Tables;

/// <summary>The name of a file in a table's folder. Files never change, and no name is used twice.</summary>
/// <param name="Number">Rises with each file of the table. With the run, it says whether the file can still be committed.</param>
/// <param name="Run">The writer that made it.</param>
/// <param name="Nonce">Random, because a copy of the cluster repeats numbers and runs.</param>
/// <param name="SizeBytes">Its size, which a store does not report.</param>
/// <param name="Extension">Its kind.</param>
[JsonConverter(typeof(Converter))]
internal sealed partial record TableFile(long Number, int Run, string Nonce, int SizeBytes, string Extension)
{
    public const string Parquet = "parquet";
    public const string Avro = "avro";
    public const string Metadata = "metadata.json";

    /// <summary>The names of files to delete, one per line.</summary>
    public const string Trash = "trash";

    /// <summary>The <see cref="TableFolder.KeyMark"/> with which it was named.</summary>
    public string Mark { get; init; } = "";

    /// <summary>Takes a name, or a path that ends with one. Returns null for any other text.</summary>
    public static TableFile? TryParse(string path) =>
        Pattern().Match(path[(path.LastIndexOf('/') + 1)..]) is { Success: true, Groups: var parts }
        && int.TryParse(parts[4].ValueSpan, CultureInfo.InvariantCulture, out int sizeBytes)
            ? new(
                long.Parse(parts[1].ValueSpan, CultureInfo.InvariantCulture),
                int.Parse(parts[2].ValueSpan, CultureInfo.InvariantCulture),
                parts[3].Value,
                sizeBytes,
                parts[6].Value
            )
            {
                Mark = parts[5].Value,
            }
            : null;

    public static TableFile Parse(string path) => TryParse(path) ?? throw new FormatException($"'{path}' is not a table's file.");

    /// <summary>Returns the path by which readers know it.</summary>
    public string In(string location) => $"{location}/{(Extension == Parquet ? "data" : "metadata")}/{this}";

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Number:D8}-{Run}-{Nonce}-{SizeBytes}.{Mark}{Extension}");

    [GeneratedRegex(@"^([0-9]{8,18})-([0-9]{1,9})-([0-9a-f]{8})-([0-9]{1,10})\.(enc\.)?([a-z]+(?:\.[a-z]+){0,2})\z")]
    private static partial Regex Pattern();

    private sealed class Converter : JsonConverter<TableFile>
    {
        public override TableFile Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, TableFile value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
