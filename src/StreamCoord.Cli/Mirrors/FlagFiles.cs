using System.CommandLine;
using System.Text;

namespace StreamCoord.Cli.Mirrors;

/// <summary>Reads the files whose content the tool sends to the silos. Returns null for a flag that is not given.</summary>
internal static class FlagFiles
{
    private const int PemBytesMax = 256 * 1024;

    public static async Task<string?> ReadPemAsync(Invocation call, Option<string?> option)
    {
        if (await ReadAsync(call, option, PemBytesMax) is not { } content)
        {
            return null;
        }
        // A reader follows the byte order mark that some editors write.
        using var reader = new StreamReader(new MemoryStream(content), Encoding.UTF8);
        return await reader.ReadToEndAsync(call.Stop);
    }

    public static async Task<byte[]?> ReadAsync(Invocation call, Option<string?> option, int bytesMax)
    {
        if (call.Value(option) is not { } path)
        {
            return null;
        }
        try
        {
            // The file may be a pipe, whose length is unknown.
            await using FileStream file = File.OpenRead(path);
            byte[] content = new byte[bytesMax + 1];
            int length = await file.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, call.Stop);
            return length <= bytesMax
                ? content[..length]
                : throw CliException.Usage(
                    $"The file of {option.Name} exceeds {bytesMax / 1024} KiB. Remove what the login does not need."
                );
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CliException.Usage($"The file of {option.Name} cannot be read: {CliException.SentenceOf(failure)}");
        }
    }
}
