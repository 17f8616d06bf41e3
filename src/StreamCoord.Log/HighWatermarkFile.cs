using StreamCoord.Log.Storage;

namespace StreamCoord.Log;

/// <summary>The <c>high-watermarks</c> file of a data directory. Stateless. Layout: docs/internals/log-files.md.</summary>
internal static class HighWatermarkFile
{
    private const string FileName = "high-watermarks";
    private const uint Kind = 0x5343_4857; // "SCHW"
    private const ushort Version = 1;

    public static void Write(ILogDisk disk, string dataDirectory, IReadOnlyList<TopicMarks> topics) =>
        CheckedFile.Write(disk, Path.Combine(dataDirectory, FileName), Kind, Version, TopicMarks.ToBytes(topics));

    /// <summary>Returns nothing if the file is missing or corrupt.</summary>
    public static IReadOnlyList<TopicMarks> Read(ILogDisk disk, string dataDirectory) =>
        TopicMarks.Parse(CheckedFile.TryRead(disk, Path.Combine(dataDirectory, FileName), Kind, Version));
}
