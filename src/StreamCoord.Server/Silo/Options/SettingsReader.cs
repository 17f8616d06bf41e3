using System.Globalization;
using System.Net;
using System.Reflection;
using StreamCoord.Configuration;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Silo.Options;

/// <summary>
/// Reads and validates values in the <c>StreamCoord</c> section. Records the keys it reads, so that <see cref="RefuseUnknownKeys"/> can
/// detect typos. Used once at startup; not thread-safe.
/// </summary>
internal sealed class SettingsReader(IConfiguration configuration) : IOptionReader
{
    private const string Root = OptionNames.Root;
    private const string WholeNumber = "a whole number";
    private const string TrueOrFalse = "true or false";

    /// <summary>The word for an enum that is null.</summary>
    private const string Auto = "Auto";

    private readonly IConfigurationSection _section = configuration.GetSection(Root);
    private readonly Dictionary<string, Setting> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>All keys read so far, in order.</summary>
    public IReadOnlyCollection<Setting> Known => _known.Values;

    /// <summary>The values of the keys read so far that are set, without secrets.</summary>
    public Dictionary<string, string> Given =>
        _known.Keys.Where(key => _section[key] is not null).ToDictionary(key => key, key => Secrets.Hide(key, _section[key]!));

    /// <inheritdoc/>
    public T Bind<T>(T options)
        where T : class
    {
        DeclaredOption[] declared = [.. DeclaredOption.ListOf(options)];
        foreach (DeclaredOption option in declared.Where(option => option.Declared.MaxFrom is null))
        {
            Bind(options, option, option.RangeIn(options));
        }
        foreach (DeclaredOption option in declared.Where(option => option.Declared.MaxFrom is not null))
        {
            NumberRange range = option.RangeIn(options)!;
            option.SetNumber(options, Math.Min(option.NumberIn(options), range.Max));
            Bind(options, option, range);
        }
        return options;
    }

    /// <summary>Binds options whose ranges a validator checks later.</summary>
    public T BindUnchecked<T>(T options)
        where T : class
    {
        foreach (DeclaredOption option in DeclaredOption.ListOf(options))
        {
            Bind(options, option, option.TypeRange);
        }
        return options;
    }

    /// <summary>Reads a key under <c>StreamCoord</c>; returns the default if it is unset or empty.</summary>
    public string? Text(string key, string? byDefault = null, string accepted = "text") =>
        Raw(key, byDefault ?? "none", accepted) is { Length: > 0 } text ? text : byDefault;

    /// <summary>Reads a path or a location, like <see cref="Text"/>.</summary>
    public string? Place(string key, string? byDefault = null, string accepted = "a path") =>
        Text(key, byDefault, accepted) switch
        {
            // In JSON, "C:\backups" and ".\temp" are valid, but contain a backspace and a tab. A location may end with a line break, and
            // may contain a secret.
            { } path when path.TrimEnd('\r', '\n').Any(char.IsControl) => throw new StartRefusedException(
                $"{Root}:{key} has a control character. In a JSON file, write each backslash twice."
            ),
            var text => text,
        };

    public long Number(string key, long byDefault, long min, long max) => Number(key, byDefault, new NumberRange(min, max));

    public int Number(string key, int byDefault, int min, int max) => (int)Number(key, (long)byDefault, min, max);

    public bool Flag(string key, bool byDefault)
    {
        if (Raw(key, Show(byDefault), TrueOrFalse) is not { } text)
        {
            return byDefault;
        }
        return bool.TryParse(text, out bool value) ? value : throw Refuse(key, text, $"expected {TrueOrFalse}");
    }

    /// <inheritdoc/>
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

    Exception IOptionReader.Refuse(string key, string value, string reason) => Refuse(key, value, reason);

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

    // Only a key that is set touches its property. Reflection compiles each accessor that it calls twice, which would slow the startup.
    private void Bind(object options, DeclaredOption option, NumberRange? range)
    {
        (string key, PropertyInfo property) = (option.Declared.Key, option.Property);
        Type type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        string[] words =
            !type.IsEnum ? []
            : type == property.PropertyType ? Enum.GetNames(type)
            : [Auto, .. Enum.GetNames(type)];
        if (_section[key] is null)
        {
            string accepted =
                range is not null ? range.Describe(WholeNumber)
                : type == typeof(bool) ? TrueOrFalse
                : type.IsEnum ? string.Join(", ", words)
                : option.Declared.Accepts;
            _known[key] = new Setting(key, ShowDefault, accepted) { Property = property };
        }
        else if (range is not null)
        {
            option.SetNumber(options, Number(key, option.NumberIn(options), range));
        }
        else if (type.IsEnum)
        {
            property.SetValue(options, Enum.TryParse(type, Word(key, ShowDefault(), words), out object? choice) ? choice : null);
        }
        else
        {
            object? byDefault = property.GetValue(options);
            property.SetValue(options, byDefault is bool flag ? Flag(key, flag) : Text(key, (string?)byDefault, option.Declared.Accepts));
        }

        string ShowDefault() => Show(property.GetValue(options) ?? (type.IsEnum ? Auto : "none"));
    }

    private long Number(string key, long byDefault, NumberRange range)
    {
        string accepted = range.Describe(WholeNumber);
        if (Raw(key, Show(byDefault), accepted) is not { } text)
        {
            return byDefault;
        }
        return
            long.TryParse(Units.Expand(key, text), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
            && range.Contains(value)
            ? value
            : throw Refuse(key, text, $"expected {accepted}");
    }

    private static string Show(object value) =>
        value is bool flag ? (flag ? "true" : "false") : Convert.ToString(value, CultureInfo.InvariantCulture)!;

    private string? Raw(string key, string byDefault, string accepted)
    {
        _known.TryAdd(key, new Setting(key, () => byDefault, accepted));
        return _section[key];
    }
}
