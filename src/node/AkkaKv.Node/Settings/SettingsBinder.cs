using Microsoft.Extensions.Configuration;

namespace AkkaKv.Node.Settings;

/// <summary>Gives settings their types. <see cref="OptionsReader"/> has checked each value, and has named the invalid ones.</summary>
internal static class SettingsBinder
{
    /// <summary>Makes options whose properties have the settings of the same names.</summary>
    /// <param name="section">The name before the last colon.</param>
    /// <param name="except">Settings that the caller converts.</param>
    public static T Bind<T>(this IReadOnlyDictionary<string, SettingValue> values, string section, params string[] except) =>
        new ConfigurationBuilder().AddInMemoryCollection(
                from value in values.Values
                let name = value.Name.Split(':')[^1]
                where value.Name == $"{section}:{name}" && !except.Contains(name)
                select KeyValuePair.Create(name, (string?)value.Text))
            .Build().Get<T>(static binder => binder.BindNonPublicProperties = true)!;

    /// <summary>One setting; the default of the type if it is not set.</summary>
    public static T? Get<T>(this IReadOnlyDictionary<string, SettingValue> values, string name) =>
        new ConfigurationBuilder().AddInMemoryCollection([new(name, values.GetValueOrDefault(name)?.Text)]).Build().GetValue<T>(name);
}
