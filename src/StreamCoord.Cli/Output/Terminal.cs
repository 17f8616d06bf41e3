using System.Text;
using System.Text.Unicode;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Output;

/// <summary>Where a command reads and writes: the process's own streams, or a test's.</summary>
/// <param name="Out">Results, and nothing else, so that they can be piped.</param>
/// <param name="Error">Problems and progress.</param>
/// <param name="OpenInput">Opens the standard input.</param>
/// <param name="IsInteractive">Whether <paramref name="Error"/> is a terminal on which progress can be shown.</param>
/// <param name="Time">The clock.</param>
internal sealed record Terminal(TextWriter Out, TextWriter Error, Func<Stream> OpenInput, bool IsInteractive, TimeProvider Time)
{
    /// <summary>The stream underlying <see cref="Out"/>, for binary output.</summary>
    public Stream Bytes { get; init; } = Stream.Null;

    /// <summary>Reads a key without echoing it. Null if the standard input is not a terminal.</summary>
    public Func<char>? ReadKey { get; init; }

    /// <summary>Returns a token that is cancelled when the reader of <see cref="Out"/> exits. Null if it cannot exit.</summary>
    public Func<CancellationToken>? WatchOutput { get; init; }

    /// <summary>Whether a person reads <see cref="Out"/>. A list then has more than the names that a script expects.</summary>
    public bool ShowsTables { get; init; }

    /// <summary>The process's streams.</summary>
    public static Terminal OfProcess()
    {
        bool isWindows = OperatingSystem.IsWindows();
        if (isWindows)
        {
            WindowsConsole.UseUnicode();
        }
        Stream output =
            Console.IsOutputRedirected ? new RedirectedOutput()
            : isWindows ? WindowsConsole.OpenOutput()
            : Console.OpenStandardOutput();
        Func<Stream> input = isWindows ? WindowsConsole.OpenInput : Console.OpenStandardInput;
        // Redirected output is UTF-8 on every platform. A terminal on Unix uses the encoding of its locale.
        TextWriter text = Console.IsOutputRedirected
            ? new StreamWriter(output, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true }
            : Console.Out;
        return new Terminal(text, Console.Error, input, !Console.IsErrorRedirected, TimeProvider.System)
        {
            Bytes = output,
            ShowsTables = !Console.IsOutputRedirected,
            WatchOutput = Console.IsOutputRedirected ? RedirectedOutput.Watch : null,
            ReadKey = Console.IsInputRedirected ? null : () => Console.ReadKey(intercept: true).KeyChar,
        };
    }

    /// <summary>Writes one line to <see cref="Error"/>. It may contain names that clients have chosen.</summary>
    public void Note(string line) => Error.WriteLine(ForeignText.OneLine(line));

    /// <summary>Writes output that may be text or binary.</summary>
    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        if (Bytes is not RedirectedOutput && Utf8.IsValid(bytes))
        {
            Out.Write(Encoding.UTF8.GetString(bytes));
            return;
        }
        Out.Flush();
        Bytes.Write(bytes);
        Bytes.Flush();
    }

    /// <summary>Reads a line from the standard input; on a terminal, with a prompt and no echo. Null at the end of the input.</summary>
    public async Task<string?> ReadPasswordAsync(CancellationToken stop)
    {
        if (ReadKey is not { } readKey)
        {
            using StreamReader input = StrictText.Open(OpenInput());
            return await input.ReadLineAsync(stop);
        }
        await Error.WriteAsync("Password: ", stop);
        // Reading a key blocks and cannot be canceled, so it gets its own thread.
        Task<string?> typing = Task.Factory.StartNew(() => ReadLine(readKey), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        string? password = await typing.WaitAsync(stop);
        await Error.WriteLineAsync(CancellationToken.None);
        return password;
    }

    /// <summary>Prints a warning. If the standard input is a terminal, returns whether the user wants to continue.</summary>
    public async Task<bool> ConfirmAsync(string warning, CancellationToken stop)
    {
        await Error.WriteLineAsync(ReadKey is null ? warning : $"{warning} Continue? [y/N]", stop);
        return ReadKey is null
            || await Task.Factory.StartNew(ReadKey, stop, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(stop)
                is 'y'
                    or 'Y';
    }

    private static string? ReadLine(Func<char> readKey)
    {
        const char CtrlD = '\u0004';
        const char CtrlU = '\u0015';
        const char Delete = '\u007f';
        var line = new StringBuilder();
        while (true)
        {
            switch (readKey())
            {
                case '\r' or '\n':
                    return line.ToString();
                case CtrlD when line.Length == 0:
                    return null;
                case CtrlU:
                    line.Clear();
                    break;
                case '\b' or Delete when line.Length > 0:
                    line.Length--;
                    break;
                case char key when key == '\t' || !char.IsControl(key):
                    line.Append(key);
                    break;
            }
        }
    }
}
