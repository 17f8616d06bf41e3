using StreamCoord.Configuration;

namespace StreamCoord.Grains.Startup;

/// <summary>Reads a host's configuration at startup, and throws if a value is invalid. Not thread-safe.</summary>
internal interface IOptionReader
{
    /// <summary>Sets each property that has an <see cref="OptionAttribute"/> and a configured value. Returns the same object.</summary>
    T Bind<T>(T options)
        where T : class;

    /// <summary>Reads one of the given words, ignoring case.</summary>
    string Word(string key, string byDefault, IReadOnlyList<string> words);

    /// <summary>Returns the exception that stops the startup because of a value.</summary>
    Exception Refuse(string key, string value, string reason);
}
