using System.Globalization;
using System.Net;

namespace StreamCoord.Silo.Options;

/// <summary>
/// Reads and validates values in the <c>StreamCoord</c> section. Records the keys it reads, so that <see cref="RefuseUnknownKeys"/> can
/// detect typos. Used once at startup; not thread-safe.
/// </summary>
/// <remarks>
/// Values are read explicitly instead of bound by reflection, so startup is faster and each error can list the valid values.
/// </remarks>
internal sealed class SettingsReader(IConfiguration configuration)
{
    private const string Root = OptionNames.Root;

    private readonly IConfigurationSection _section = configuration.GetSection(Root);
    private readonly Dictionary<string, Setting> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>All keys read so far, in order.</summary>
    public IReadOnlyCollection<Setting> Known => _known.Values;

    /// <summary>The values of the keys read so far that are set, without secrets.</summary>
    public Dictionary<string, string> Given =>
        _known.Keys.Where(key => _section[key] is not null).ToDictionary(key => key, key => Secrets.Hide(key, _section[key]!));

    /// <summary>Reads a key under <c>StreamCoord</c>; returns the default if it is unset or empty.</summary>
    public string? Text(string key, string? byDefault = null, string accepted = "text") =>
        Raw(key, byDefault ?? "none", accepted) is { Length: > 0 } text ? text : byDefault;

    public long Number(string key, long byDefault, long min, long max)
    {
        string accepted = string.Create(CultureInfo.InvariantCulture, $"a whole number from {min} to {max}");
        if (Raw(key, byDefault.ToString(CultureInfo.InvariantCulture), accepted) is not { } text)
        {
            return byDefault;
        }
        return
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value) && value >= min && value <= max
            ? value
            : throw Refuse(key, text, $"expected {accepted}");
    }

    public int Number(string key, int byDefault, int min, int max) => (int)Number(key, (long)byDefault, min, max);

    public bool Flag(string key, bool byDefault)
    {
        const string Accepted = "true or false";
        if (Raw(key, byDefault ? "true" : "false", Accepted) is not { } text)
        {
            return byDefault;
        }
        return bool.TryParse(text, out bool value) ? value : throw Refuse(key, text, $"expected {Accepted}");
    }

    /// <summary>Reads one of the given words, ignoring case.</summary>
    public string Word(string key, string byDefault, IReadOnlyList<string> words)
    {
        string accepted = string.Join(", ", words);
        if (Raw(key, byDefault, accepted) is not { Length: > 0 } text)
        {
            return byDefault;
        }
        return words.FirstOrDefault(word => word.Equals(text, StringComparison.OrdinalIgnoreCase))
            ?? throw Refuse(key, text, $"expected {accepted}");
    }

    /// <summary>Reads an enum value by name.</summary>
    public T Choice<T>(string key, T byDefault)
        where T : struct, Enum => Enum.Parse<T>(Word(key, byDefault.ToString(), Enum.GetNames<T>()));

    /// <summary>Reads a listener endpoint.</summary>
    public IPEndPoint Endpoint(string key, IPEndPoint byDefault)
    {
        if (Raw(key, byDefault.ToString(), "an IP address and a port from 0 to 65535") is not { } text)
        {
            return byDefault;
        }
        return TryParse(text) ?? throw RefuseEndpoint(key, text);
    }

    /// <summary>Reads the endpoint of an optional listener; null if unset.</summary>
    public IPEndPoint? OptionalEndpoint(string key) =>
        Text(key, accepted: "an IP address and a port from 0 to 65535") is { } text
            ? TryParse(text) ?? throw RefuseEndpoint(key, text)
            : null;

    /// <summary>Parses an IP address and port; returns null for invalid text.</summary>
    public static IPEndPoint? TryParse(string text)
    {
        string numeric = text.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
            ? $"127.0.0.1{text["localhost".Length..]}"
            : text;
        bool hasPort =
            numeric.LastIndexOf(':') > numeric.LastIndexOf(']') && (numeric.StartsWith('[') || numeric.Count(c => c == ':') == 1);
        return hasPort && IPEndPoint.TryParse(numeric, out IPEndPoint? endpoint) ? endpoint : null;
    }

    public static StartRefusedException Refuse(string key, string value, string accepted) => new($"{Root}:{key} is '{value}': {accepted}.");

    private static StartRefusedException RefuseEndpoint(string key, string text) =>
        Refuse(key, text, "expected an IP address and a port from 0 to 65535, such as 127.0.0.1:8080 or [::1]:8080; 0 selects a free port");

    /// <summary>Throws if a key in the root section is not one of the options.</summary>
    public void RefuseUnknownKeys(OptionNames options)
    {
        foreach ((string path, string? value) in _section.AsEnumerable(makePathsRelative: true))
        {
            if (value is not null && options.Check(path) is { } problem)
            {
                throw new StartRefusedException(problem);
            }
        }
    }

    /// <summary>Throws if a log level is invalid or its section is misspelt.</summary>
    public void CheckLogLevels()
    {
        const string Levels = "LogLevel";
        foreach ((string path, string? value) in configuration.GetSection("Logging").AsEnumerable(makePathsRelative: true))
        {
            bool isLevel = Enum.TryParse<LogLevel>(value, ignoreCase: true, out _);
            bool isInLevels = path.Contains($"{Levels}:", StringComparison.OrdinalIgnoreCase);
            if (value is not null && isInLevels && !isLevel)
            {
                throw new StartRefusedException($"Logging:{path} is '{value}': expected {string.Join(", ", Enum.GetNames<LogLevel>())}.");
            }
            if (isLevel && !isInLevels && OptionNames.AreAlike(OptionNames.LettersOf(path.Split(':')[0]), OptionNames.LettersOf(Levels)))
            {
                throw new StartRefusedException($"There is no option Logging:{path}. Write it as Logging:{Levels}:<category>.");
            }
        }
    }

    private string? Raw(string key, string byDefault, string accepted)
    {
        _known.TryAdd(key, new Setting(key, byDefault, accepted));
        return _section[key];
    }
}
