using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Log.Storage;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace StreamCoord.Cli.Apply;

/// <summary>Reads and writes the text of the files.</summary>
internal static class YamlFiles
{
    private const int BytesMax = 32 * 1024 * 1024;
    private const int DepthMax = 20;

    /// <summary>Reads a text file. What goes wrong is reported for the place that names it.</summary>
    public static string ReadText(string path, string place)
    {
        try
        {
            if (DiskPaths.IsDirectory(path))
            {
                throw CliException.Usage($"{place}: It is a directory. Name its files, as in {Path.Combine(path, "*.yaml")}.");
            }
            using StreamReader reader = StrictText.Open(File.OpenRead(path));
            var text = new StringBuilder();
            char[] part = new char[64 * 1024];
            // A pipe has no length to check beforehand.
            while (reader.Read(part) is > 0 and var count)
            {
                if (text.Append(part, 0, count).Length > BytesMax)
                {
                    throw CliException.Usage($"{place}: The file has more than {BytesMax >> 20} MiB. Split it.");
                }
            }
            return text.ToString() is var all && !all.Contains('\0', StringComparison.Ordinal) ? all : throw new DecoderFallbackException();
        }
        catch (DecoderFallbackException)
        {
            throw CliException.Usage($"{place}: The file is not UTF-8 text. Save it as UTF-8.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CliException.Usage($"{place}: {CliException.SentenceOf(failure)} Name a file that you can read.");
        }
    }

    /// <summary>Returns the documents of a file.</summary>
    public static IReadOnlyList<YamlValue> Parse(string path, string text)
    {
        var stream = new YamlStream();
        var scanner = new Scanner(new StringReader(text));
        var parser = new ShallowParser(new Parser(scanner));
        try
        {
            stream.Load(parser);
        }
        catch (Exception failure) when (failure is YamlException or InvalidOperationException or ArgumentException)
        {
            // For a tab, the library reports the key above it.
            long line = failure.Message.Contains(" tab ", StringComparison.Ordinal)
                ? scanner.CurrentPosition.Line
                : (failure as YamlException)?.Start.Line ?? parser.Line;
            throw CliException.Usage($"{path}:{line}: This is not valid YAML: {failure.Message.TrimEnd('.')}.");
        }
        return [.. stream.Documents.Select(document => new YamlValue(path, "the file", document.RootNode, document.RootNode.Start.Line))];
    }

    /// <summary>Writes objects, arrays and values so that <see cref="Parse"/> returns the same texts.</summary>
    public static void Write(JsonObject document, TextWriter writer)
    {
        var yaml = new Emitter(writer, EmitterSettings.Default.WithIndentedSequences().WithNewLine(writer.NewLine));
        yaml.Emit(new StreamStart());
        yaml.Emit(new DocumentStart());
        Emit(document);
        yaml.Emit(new DocumentEnd(isImplicit: true));
        yaml.Emit(new StreamEnd());

        void Emit(JsonNode? node)
        {
            switch (node)
            {
                case JsonObject mapping:
                    yaml.Emit(new MappingStart());
                    foreach ((string key, JsonNode? value) in mapping)
                    {
                        yaml.Emit(ScalarOf(key));
                        Emit(value);
                    }
                    yaml.Emit(new MappingEnd());
                    break;
                case JsonArray list:
                    bool isShort = list.All(item => item is JsonValue);
                    yaml.Emit(new SequenceStart(default, default, true, isShort ? SequenceStyle.Flow : SequenceStyle.Block));
                    list.ToList().ForEach(Emit);
                    yaml.Emit(new SequenceEnd());
                    break;
                default:
                    yaml.Emit(node!.GetValueKind() == JsonValueKind.String ? ScalarOf((string)node!) : new Scalar(node.ToJsonString()));
                    break;
            }
        }
    }

    // Double quotes can hold any text. The other styles are easier to read, but they change line breaks other than a line feed.
    private static Scalar ScalarOf(string text)
    {
        bool isOdd =
            text is "" or "~" or "null" or "Null" or "NULL"
            || text.Any(each => each is not ('\n' or (>= ' ' and <= '~')) && !char.IsLetter(each));
        ScalarStyle style =
            isOdd || text is [' ' or '\n', ..] ? ScalarStyle.DoubleQuoted
            : text.Contains('\n', StringComparison.Ordinal) ? ScalarStyle.Literal
            : ScalarStyle.Any;
        return new(default, default, text, style, isPlainImplicit: true, isQuotedImplicit: true);
    }

    // The library builds nested nodes by recursion, so a deeply nested file would overflow the stack.
    private sealed class ShallowParser(IParser inner) : IParser
    {
        private int _depth;

        public long Line { get; private set; } = 1;

        public ParsingEvent? Current => inner.Current;

        public bool MoveNext()
        {
            if (!inner.MoveNext())
            {
                return false;
            }
            (_depth, Line) = (_depth + Current!.NestingIncrease, Current.End.Line);
            return _depth <= DepthMax ? true : throw new YamlException(Current.Start, Current.End, "It is nested too deeply");
        }
    }
}
