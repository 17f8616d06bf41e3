using System.Text;
using System.Text.Json;
using StreamCoord.Log.Storage;

namespace StreamCoord.Silo.Options;

/// <summary>Reads a JSON configuration file, which may have comments and trailing commas.</summary>
internal static class ConfigurationFile
{
    /// <summary>A file that sets every option has about 10,000.</summary>
    private const int CharactersMax = 1024 * 1024;

    /// <exception cref="StartRefusedException">The file is missing or invalid.</exception>
    public static IConfiguration Read(string path)
    {
        try
        {
            using var json = new MemoryStream(Encoding.UTF8.GetBytes(ReadText(path)));
            return new ConfigurationBuilder().AddJsonStream(json).Build();
        }
        catch (JsonException failure)
        {
            // The parser's message ends with a position that counts from zero.
            throw Refuse(path, $"Line {failure.LineNumber + 1} is not valid JSON: {failure.Message.Split(" LineNumber:")[0]}");
        }
        catch (DecoderFallbackException)
        {
            throw Refuse(path, "It is not encoded in UTF-8.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw Refuse(path, failure.Message);
        }
    }

    // The file may be a pipe, which has no length.
    private static string ReadText(string path)
    {
        using StreamReader reader = StrictText.Open(PlainFiles.OpenRead(path));
        char[] text = new char[CharactersMax + 1];
        int length = reader.ReadBlock(text);
        return length <= CharactersMax ? new string(text, 0, length) : throw Refuse(path, $"It has more than {CharactersMax} characters.");
    }

    private static StartRefusedException Refuse(string path, string reason) =>
        new($"{path} cannot be read: {reason} Correct it, or name another file with --config.");
}
