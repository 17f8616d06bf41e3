using System.Text;
using StreamCoord.Grains.Encryption;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Reads and extends the file with the keys of backups and the tier. Stateless.</summary>
internal static class KeyFile
{
    /// <summary>Room for a thousand keys.</summary>
    private const int CharactersMax = 64 * 1024;

    private const string Heading = "# StreamCoord's keys for backups and the tier. The last one encrypts. Keep a copy apart from the data.";

    public static string? ReadPath(SettingsReader settings) => settings.Place("Backup:KeyFile");

    /// <summary>Reads a silo's file, if it has one.</summary>
    /// <exception cref="StartRefusedException">The file is missing or invalid.</exception>
    public static EncryptionSetup Open(string? path)
    {
        try
        {
            return path is null ? new(KeyRing.Empty, null) : new(Read(path), ReloadAsync);
        }
        catch (IOException failure)
        {
            throw new StartRefusedException(failure.Message);
        }

        // A stalled mount must not block the pool.
        Task<KeyRing> ReloadAsync() =>
            Task.Factory.StartNew(() => Read(path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <exception cref="IOException">The file is missing or invalid.</exception>
    public static KeyRing Read(string path)
    {
        try
        {
            using var reader = new StreamReader(PlainFiles.OpenRead(path), Encoding.UTF8, detectEncodingFromByteOrderMarks: false);
            var text = new StringBuilder();
            while (text.Length <= CharactersMax && reader.Read() is >= 0 and var next)
            {
                text.Append(next == 0 ? throw new FormatException("It is binary, or text in UTF-16. Save it as UTF-8.") : (char)next);
            }
            return text.Length <= CharactersMax ? KeyRing.Parse(text.ToString()) : throw new FormatException("It is larger than 64 KiB.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new IOException($"The key file '{path}' cannot be used. {failure.Message}");
        }
    }

    /// <summary>Adds a new key to a valid file, or creates a private one. Durable on return.</summary>
    public static EncryptionKey AddKey(string path)
    {
        var key = EncryptionKey.Generate();
        bool isNew = !DiskPaths.Exists(path);
        if (!isNew)
        {
            Read(path);
        }
        string before =
            isNew ? $"{Heading}\n"
            : PlainFiles.ReadText(path).EndsWith('\n') ? ""
            : "\n";
        byte[] added = Encoding.UTF8.GetBytes($"{before}{KeyRing.LineOf(key)}\n");
        // Appending never touches the earlier keys, and keeps the file's owner and mode.
        using (FileStream file = isNew ? PrivateFile.Create(path) : PrivateFile.Append(path))
        {
            file.Write(
                file.Length + added.Length <= CharactersMax ? added : throw new IOException($"'{path}' is full. Remove the unused keys.")
            );
            PrivateFile.Flush(file);
        }
        new PhysicalDisk().FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        return key;
    }
}
